import { Client, pages } from "weir";

const store = new Client(); // reads WEIR_SERVER and WEIR_TOKEN
const events = await store.event.stream({ type: "object.created" }).open();
const { id } = await store.object.create({ type: "note", data: { title: "draft" } });

await store.file.put(id, "notes/hello.txt", { content: new Blob(["hello"]), metadata: { lang: "en" } });
console.log(new TextDecoder().decode(await store.file.get(id, "notes/hello.txt")));

for await (const note of pages((cursor) => store.object.list({ type: "note", cursor }))) {
    console.log(note.data?.title);
}
for await (const event of events) {
    console.log(event.type, event.target_id);
    break;
}
