import os, weir

store = weir.Client("http://127.0.0.1:8420", os.environ["WEIR_TOKEN"])
note = store.object.create(type="note", data={"title": "draft"})
for note in weir.pages(store.object.list, type="note"):
    print(note["id"])
