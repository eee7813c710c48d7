import asyncio
import weir

store = weir.Client()
with store.event.stream() as events:
    note = store.object.create(type="note", data={"title": "draft"})
    print(next(event for event in events if event["target_id"] == note["id"])["type"])

earlier = store.at(store.revision)
store.object.update(note["id"], data={"title": "final"})
print(earlier.object.get(note["id"])["data"])
print(len(list(weir.pages(store.object.versions, note["id"]))), "versions")

store.file.put(note["id"], "notes/hello.txt", content=b"hello", metadata={"lang": "en"})
print(store.file.get(note["id"], "notes/hello.txt"))

async def main() -> None:
    async with weir.AsyncClient() as store:
        print((await store.object.get(note["id"]))["data"])

asyncio.run(main())
