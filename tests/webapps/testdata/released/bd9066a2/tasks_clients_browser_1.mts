import { Session } from "weir";

const session = new Session("https://weir.example.org", { storage: localStorage });
const list = document.querySelector("ul")!;

session.client.watch({ type: "note", order: "-created_at" }, (page) => {
    list.replaceChildren(...page.items.map((note) => Object.assign(document.createElement("li"), { textContent: note.data.title })));
});

if (!(await session.user())) await session.login({ identifier: "ann@example.com", password: "Correct-Horse-7" });
await session.client.object.create({ type: "note", data: { title: "draft" } });
