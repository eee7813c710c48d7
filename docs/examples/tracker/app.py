"""An issue tracker. It has no key of its own: each call to Weir carries the session of the user."""

import contextlib
import functools
from pathlib import Path
from typing import Any, AsyncIterator, Dict, List, Optional, cast

import jinja2
import weir
import weir.fastapi
from fastapi import Cookie, Depends, FastAPI, Form, Request, UploadFile
from fastapi.responses import HTMLResponse, RedirectResponse, Response, StreamingResponse
from fastapi.staticfiles import StaticFiles
from model import AsyncModel, IssueCreate, IssuePatch  # generated from model.yaml

HERE = Path(__file__).parent
STORE, VISITOR, ALL = Depends(weir.fastapi.store), Depends(weir.fastapi.anonymous), weir.OMIT
templates = jinja2.Environment(loader=jinja2.FileSystemLoader(HERE / "templates"), autoescape=True)
redirect = functools.partial(RedirectResponse, status_code=303)
sessions = weir.AsyncClient(token=None, wait_for_limits=False)  # it and the middleware read WEIR_SERVER
app = FastAPI(openapi_url=None)
app.mount("/static", StaticFiles(directory=HERE / "static"))
app.add_middleware(weir.fastapi.Middleware, open_paths=["/login", "/static/"], token=lambda request: request.state.token)


def render(template: str, status: int = 200, **values: Any) -> Response:
    return HTMLResponse(templates.get_template(template).render(values), status)


async def every(call: Any, *args: Any, **arguments: Any) -> List[Any]:
    return [item async for item in weir.async_pages(call, *args, limit=200, **arguments)]


async def page(store: weir.AsyncClient, template: str, scope: Optional[str] = None, **values: Any) -> Response:
    """Render a page with the navigation. If it belongs to a company or project, add that and its members."""
    if scope:
        members = await every(store.scope.members, scope, names=True, active_only=False)
        values["scope"], values["access"] = await store.scope.get(scope), await store.access.check(action="read", scope_id=scope)
        values["members"] = [member for member in members if member["status"] == "active"]
        values["names"] = {member["principal_id"]: member.get("display_name", "") for member in members}
    values["roles"] = {company["id"]: company.get("role") for company in await every(store.org.list, mine=True)}
    return render(template, me=await store.principal.me(), scopes=await every(store.scope.list, accepted=True, order="name"), **values)


async def project_of(store: weir.AsyncClient, issue: str) -> str:
    for share in await every(store.scope.of_object, issue, mine=True):
        return str(share["scope_id"])
    raise weir.Problem(404, {"code": "not-found"})


@app.middleware("http")
async def browser(request: Request, call_next: Any) -> Response:
    """Reject posts from other sites, return from a form to its page, and keep the user's session in cookies."""
    if request.method == "POST" and request.headers.get("origin") != f"{request.url.scheme}://{request.url.netloc}":
        return render("error.html", 403, detail="this form was sent from another site")
    access, refresh, renewed = request.cookies.get("access", ""), request.cookies.get("refresh"), None
    with contextlib.suppress(weir.Problem, weir.Unreachable):
        if refresh and not access and request.url.path != "/login":  # with --refresh-grace, concurrent requests get the same tokens
            renewed = await sessions.session.refresh(refresh_token=refresh)
    request.state.token = renewed["access_token"] if renewed else access
    response: Response = await call_next(request)
    if response.status_code == 401 and request.url.path != "/login":
        response = redirect("/login")
    elif response.status_code == 200 and request.method == "POST":
        response = redirect("/".join(request.url.path.split("/")[:3]))  # from /issues/ID/undo to /issues/ID
    elif response.headers.get("content-type") == "application/problem+json":  # the adapter has refused the request
        response = render("error.html", response.status_code, detail="the store cannot serve you now; try again in a moment")
    if renewed and request.url.path != "/logout":
        keep_session(request, response, renewed)
    response.headers.update({"Content-Security-Policy": "default-src 'self'; form-action 'self'; frame-ancestors 'none'", "Cache-Control": "no-store"})
    return response


def keep_session(request: Request, response: Response, tokens: Any) -> Response:
    for name, seconds in ("access", tokens["expires_in"] - 60), ("refresh", 7 * 86400), ("device", 365 * 86400):
        if f"{name}_token" in tokens:  # with that of the device, others cannot lock this browser out
            response.set_cookie(name, tokens[f"{name}_token"], seconds, secure=request.url.scheme == "https", httponly=True, samesite="lax")
    return response


@app.exception_handler(weir.Problem)
async def refused(request: Request, problem: weir.Problem) -> Response:
    return render("error.html", problem.status, code=problem.code, detail=problem.detail)


@app.get("/login")
async def login_form() -> Response:
    return render("login.html")


@app.post("/login")
async def login(request: Request, email: str = Form(""), password: str = Form(""), device: str = Cookie(""), visitor: weir.AsyncClient = VISITOR) -> Response:
    try:
        tokens = await visitor.auth.login(identifier=email, password=password, device="tracker", device_token=device or weir.OMIT)
    except weir.Problem as problem:
        return render("login.html", problem.status, email=email, detail=problem.detail)
    if "access_token" not in tokens:
        return render("login.html", 401, email=email, detail="this example does not support a second factor")
    return keep_session(request, redirect("/"), tokens)


@app.post("/logout")
async def logout(request: Request, store: weir.AsyncClient = STORE) -> Response:
    await store.session.logout()
    return keep_session(request, redirect("/login"), {"access_token": "", "refresh_token": "", "expires_in": 0})


@app.get("/")
async def home(store: weir.AsyncClient = STORE) -> Response:
    """List the issues by company, so that objects which strangers share with the user do not appear."""
    companies = [scope["id"] for scope in await every(store.scope.list, accepted=True) if scope["id"].startswith("org_")]
    issues = {id: await AsyncModel(store.in_org(id)).issue.list(filter="data.status = 'open'", order="-updated_at") for id in companies}
    return await page(store, "home.html", issues=issues)


@app.get("/events")
async def events(store: weir.AsyncClient = STORE) -> Response:
    """Tell the page to load itself again whenever something changes that the user can see."""
    stream = await store.event.stream(type="object.*,projection.*,membership.*,scope.*")

    async def changes() -> AsyncIterator[str]:
        async with stream:
            yield "data: connected\n\n"  # the page may have missed a change
            with contextlib.suppress(weir.Problem, weir.Gap):  # the browser loads the page, and connects again with a renewed session
                async for _ in stream:
                    yield "data: changed\n\n"

    return StreamingResponse(changes(), media_type="text/event-stream")


@app.get("/companies/{id}")
async def company(id: str, store: weir.AsyncClient = STORE) -> Response:
    return await page(store, "company.html", id)


@app.post("/companies/{id}/projects")
async def add_project(id: str, name: str = Form(""), store: weir.AsyncClient = STORE) -> Response:
    return redirect("/projects/" + (await store.scope.create(name=name, parent_id=id))["id"])


@app.post("/companies/{id}/remove")
async def remove_member(id: str, membership: str = Form(), store: weir.AsyncClient = STORE) -> None:
    await store.membership.admin_remove(membership)


@app.get("/projects/{id}")
async def project(id: str, q: str = "", status: str = "open", assignee: str = "", cursor: str = "", store: weir.AsyncClient = STORE) -> Response:
    query = {"status": status, "assignee": assignee}
    filter = weir.Filter.all_of(*(weir.Filter("? = ?", weir.Filter.path(field), value) for field, value in query.items() if value))
    words = q + "*" if q[-1:].isalnum() else q  # the last word may be incomplete
    issues = await AsyncModel(store).issue.list(scope_id=id, filter=filter, search=words or ALL, order="-updated_at", cursor=cursor or ALL)
    staff = []
    with contextlib.suppress(weir.Problem):  # a guest cannot list them
        staff = await every(store.scope.members, (await store.scope.get(id))["parent_id"], names=True)
    return await page(store, "project.html", id, issues=issues, query={**query, "q": q}, staff=staff)


@app.post("/projects/{id}/members")
async def add_member(id: str, user: str = Form(), role: str = Form(), store: weir.AsyncClient = STORE) -> None:
    await store.scope.add_member(id, principal_id=user, role=role)


async def fields(request: Request) -> Dict[str, str]:
    """Return the fields of an issue that a form contains. A contract checks them."""
    return {k: str(v).strip().replace("\r", "") for k, v in (await request.form()).items() if k in ("title", "text", "status", "assignee")}


@app.post("/projects/{id}/issues")
async def add_issue(id: str, data: IssueCreate = Depends(fields), store: weir.AsyncClient = STORE) -> Response:
    return redirect("/issues/" + (await AsyncModel(store).issue.create(data=data, scope_id=id, level="admin"))["id"])


@app.get("/issues/{id}")
async def issue(id: str, store: weir.AsyncClient = STORE) -> Response:
    found, project = await AsyncModel(store).issue.get(id), await project_of(store, id)
    level = (await store.access.check(action="read", object_id=id))["level"]  # selects the buttons; Weir checks each call anyway
    readers = await every(store.access.who, id) if level in ("admin", "owner") else []
    comments = await every(AsyncModel(store).comment.list, scope_id=project, filter=weir.Filter("data.issue = ?", id))
    history, files = await every(store.temporal.history, "object", id, order="-sequence"), await every(store.file.list, id)
    return await page(store, "issue.html", project, issue=found, level=level, readers=readers, comments=comments, history=history, files=files)


@app.post("/issues/{id}")
async def edit(id: str, version: int = Form(), data: Dict[str, str] = Depends(fields), store: weir.AsyncClient = STORE) -> None:
    seen = (await AsyncModel(store).issue.get(id, version=version))["data"]
    if changed := {name: value for name, value in data.items() if value != seen.get(name)}:  # keeps what others have changed meanwhile
        await AsyncModel(store).issue.patch(id, patch=cast(IssuePatch, changed))


@app.post("/issues/{id}/comments")
async def comment(id: str, text: str = Form(""), store: weir.AsyncClient = STORE) -> None:
    await AsyncModel(store).comment.create(data={"issue": id, "text": text.strip()}, scope_id=await project_of(store, id))


@app.post("/issues/{id}/undo")
async def undo(id: str, entry: str = Form(), store: weir.AsyncClient = STORE) -> None:
    await store.rollback.create(entry_id=entry, content_only=True)


@app.post("/issues/{id}/attach")
async def attach(id: str, file: UploadFile, store: weir.AsyncClient = STORE) -> None:
    await store.file.put(id, file.filename or "", content=file.file, content_type=file.content_type or ALL)


@app.get("/issues/{id}/download")
async def download(id: str, key: str, store: weir.AsyncClient = STORE) -> Response:
    return redirect((await store.file.link(id, key=key, expires_in=60))["url"])  # the tracker's origin never serves an upload


@app.post("/issues/{id}/detach")
async def detach(id: str, key: str = Form(), store: weir.AsyncClient = STORE) -> None:
    await store.file.delete(id, key)
