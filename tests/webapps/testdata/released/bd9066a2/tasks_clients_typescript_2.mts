import express from "express";
import { errorHandler, middleware, requireAccess } from "weir";

const app = express();
app.use(middleware({ openPaths: ["/health"], optionalPaths: ["/notes/"] }));

app.get("/notes/:id", requireAccess("read", "id"), (request, response, next) => {
    request.weir.object.get(request.params.id).then((note) => response.json(note.data), next);
});
app.use(errorHandler());
