import weir

store = weir.Client()
stale = store.object.create(type="note", data={"title": "first"})
store.object.update(stale["id"], data={"title": "second"})
try:
    store.object.update(stale["id"], data={"title": "third"}, version=stale["version"])
except weir.Problem as problem:
    print(problem.code)  # version-conflict
