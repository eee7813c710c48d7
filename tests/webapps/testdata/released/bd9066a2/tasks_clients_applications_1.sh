weir sdk python --dir client
cat > example.py << 'END'
from typing import Any
import fastapi, fastapi.testclient, weir, weir.fastapi

app = fastapi.FastAPI()
app.add_middleware(weir.fastapi.Middleware)  # reads WEIR_SERVER

@app.get("/notes/{id}")
def read(id: str) -> Any:
    return weir.current().object.get(id)["data"]

admin = weir.Client()

def new_user_token(name: str) -> str:
    user = admin.user.create(display_name=name)
    return admin.key.create(user["id"], name="example")["token"]

alice, bob = new_user_token("Alice"), new_user_token("Bob")
note = admin.with_token(alice).object.create(type="note", data={"title": "draft"})
web = fastapi.testclient.TestClient(app)
for token, id in (alice, note["id"]), (bob, note["id"]), (bob, "abc"):
    print(web.get("/notes/" + id, headers={"Authorization": "Bearer " + token}).status_code)
END
PYTHONPATH=client python3 example.py
