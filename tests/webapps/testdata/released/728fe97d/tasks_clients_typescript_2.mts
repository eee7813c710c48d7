import express from "express";
import { middleware, requireAccess } from "weir";

const app = express();
app.use(middleware({ openPaths: ["/health"] }));

app.get("/notes/:id", requireAccess("read", "id"), (request, response, next) => {
    request.weir.object.get(request.params.id).then((note) => response.json(note.data), next);
});
