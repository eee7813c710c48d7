from typing import Any
from flask import Flask, g, session
import weir.flask

app = Flask(__name__)
weir.flask.Weir(app, host_key_file="host.key", principal=lambda request: session.get("weir_user"))
app.register_blueprint(weir.flask.admin)

@app.get("/notes/<id>")
@weir.flask.require("read", object="id")
def read(id: str) -> Any:
    return g.weir.object.get(id)["data"]
