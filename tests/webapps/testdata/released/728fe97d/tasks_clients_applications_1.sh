weir sdk python --dir client
PYTHONPATH=client python3 - << 'END'
from typing import Any
import fastapi, fastapi.testclient, weir, weir.fastapi, weir.testing

with weir.testing.Store() as store:
    app = fastapi.FastAPI()
    app.add_middleware(weir.fastapi.Middleware, server=store.url)

    @app.get("/notes/{id}")
    def read(id: str) -> Any:
        return weir.current().object.get(id)["data"]

    alice, bob = store.principal("alice"), store.principal("bob")
    note = alice.object.create(type="note", data={"title": "draft"})
    web = fastapi.testclient.TestClient(app)
    for user in alice, bob:
        print(web.get("/notes/" + note["id"], headers={"Authorization": "Bearer " + user.token}).status_code)
END
