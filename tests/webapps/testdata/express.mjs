// Serves the application that apps_test.go describes: express.mjs MODE SERVER. It prints its port.
import express from "express";
import { errorHandler, middleware, requireAccess } from "weir";

const [mode, store] = process.argv.slice(2);
const settings = {
    host: { hostKeyFile: "host.key", principal: (request) => request.get("X-Login") },
    function: { token: (request) => request.get("X-Token") },
};
let calls = 0;

async function view({ weir, weirPrincipal, query }) {
    calls++;
    if (query.get) return weir.object.get(query.get);
    if (query.login) return weir.auth.login({ identifier: query.login, password: "wrong" });
    if (query.who) return weirPrincipal ?? { id: "anonymous" };
    return weir.principal.me();
}

function me(request, response, next) {
    view(request).then(({ id }) => response.send(id), next);
}

const app = express();
app.use(middleware({ server: store, attempts: 2, openPaths: ["/health", "/public/"], optionalPaths: ["/maybe/", "/public/maybe"], ...settings[mode] }));
app.get("/public/maybe", me);
app.get(/^\/(health$|public\/)/, (request, response) => response.send(request.weir ? "client" : `${calls} calls`));
app.get("/checked", (request, response) => response.send(""));
app.all(["/notes/:id", "/maybe/notes/:id"], requireAccess("write", "id"), me);
app.all(["/read/:id", "/maybe/read/:id"], requireAccess("read", "id"), me);
app.use(me);
app.use(errorHandler());
const server = app.listen(0, "127.0.0.1", () => console.log(server.address().port));
server.keepAliveTimeout = 0;
