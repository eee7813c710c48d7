from fastapi import Depends, FastAPI
import weir, weir.fastapi
from weir.schema import Object, ObjectCreateInput, Principal

app = FastAPI()
app.add_middleware(weir.fastapi.Middleware, open_paths=["/weir/health", "/docs", "/openapi.json"])
app.include_router(weir.fastapi.router)

@app.post("/objects")
async def create(input: ObjectCreateInput, store: weir.AsyncClient = Depends(weir.fastapi.store)) -> Object:
    return await store.object.create(**input)

@app.post("/objects/{id}/print", dependencies=[Depends(weir.fastapi.require("write", object="id"))])
async def print_object(id: str, user: Principal = Depends(weir.fastapi.principal)) -> str:
    return f"printing {id} for {user['id']}"
