import queue
import weir, weir.schema

store = weir.Client()
pages: "queue.Queue[weir.schema.ObjectPage]" = queue.Queue()
with store.watch({"type": "task", "order": "-created_at", "limit": 10}, pages.put):
    print(len(pages.get()["items"]), "tasks")
    store.object.create(type="task", data={"title": "Write the guide"})
    print(pages.get()["items"][0]["data"])
