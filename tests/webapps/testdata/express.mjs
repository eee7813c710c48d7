// Serves the application that adapters_test.go describes: express.mjs [HOST_KEY_FILE]. It prints its port.
import express from "express";
import { middleware, requireAccess } from "weir";

const hostKeyFile = process.argv[2];
let calls = 0;

function me(request, response, next) {
    calls++;
    request.weir.principal.me().then(({ id }) => response.send(id), next);
}

const app = express();
app.use(middleware({ openPaths: ["/health", "/public/"], hostKeyFile, principal: hostKeyFile && ((request) => request.get("X-Login")) }));
app.get(/^\/(health$|public\/)/, (request, response) => response.send(request.weir ? "client" : `${calls} calls`));
app.get("/checked", (request, response) => response.send(""));
app.get("/notes/:id", requireAccess("write", "id"), me);
app.use(me);
const server = app.listen(0, "127.0.0.1", () => console.log(server.address().port));
server.keepAliveTimeout = 0;
