"""Starts a temporary Weir node with sample data, and serves the tracker on the port PORT of this machine."""

import logging
import os
import socket

import uvicorn  # type: ignore[import]
import weir.testing
from model import IssueCreate, Model

PASSWORD = "Correct-Horse-7"
FLAGS = ["--trusted-proxies=127.0.0.1/32", "--refresh-grace=30s"]  # the tracker logs in and refreshes for each browser
MODEL = os.path.join(os.path.dirname(__file__), "model.yaml")


def seed(store: weir.testing.Store) -> None:
    def register(name: str, email: str) -> str:
        print(f"  {email:25}{name}")
        return store.root.user.create(display_name=name, email=email, password=PASSWORD)["id"]

    def project(owner: str, company: str, name: str, members: dict[str, str]) -> str:
        id = store.root.acting_as(owner).scope.create(name=name, parent_id=company)["id"]
        store.root.acting_as(owner).scope.add_members(id, members=[{"principal_id": user, "role": role} for user, role in members.items()])
        return id

    def write(user: str, project: str, issue: IssueCreate) -> str:
        return Model(store.root.acting_as(user)).issue.create(data=issue, scope_id=project, level="admin")["id"]

    ann, bob = register("Ann Archer", "ann@acme.example"), register("Bob Baker", "bob@acme.example")
    gina, carl = register("Gina Green", "gina@globex.example"), register("Carl Cole", "carl@contractor.example")
    acme, globex = (
        store.root.acting_as(user).org.create(name=name, owns_objects=True, personal_objects=False)["org"]["id"]
        for user, name in ((ann, "Acme"), (gina, "Globex"))
    )
    for owner, company, user, role in (ann, acme, bob, "member"), (ann, acme, carl, "guest"), (gina, globex, carl, "guest"):
        store.root.acting_as(owner).org.add_member(company, usr_id=user, role=role)
    shop, payroll = project(ann, acme, "Web shop", {bob: "admin", carl: "editor"}), project(ann, acme, "Payroll", {bob: "viewer"})
    write(gina, project(gina, globex, "Mobile app", {carl: "editor"}), {"title": "Crash at start", "text": "Only in flight mode.", "assignee": carl})
    write(ann, payroll, {"title": "Bonus is paid twice", "text": "It affects three people in sales.", "assignee": ann})
    write(ann, shop, {"title": "Logo is blurred", "text": "We need an SVG file.", "status": "closed", "assignee": bob})
    write(carl, shop, {"title": "Search ignores accents", "text": "A search for cafe does not find Café Crème."})
    checkout = write(bob, shop, {"title": "Checkout fails with a voucher", "text": "Enter SPRING10 and press Pay. The page stays empty."})
    Model(store.root.acting_as(ann)).issue.patch(checkout, patch={"assignee": carl})
    Model(store.root.acting_as(carl)).comment.create(data={"issue": checkout, "text": "The total becomes negative. I will fix it today."}, scope_id=shop)


with socket.create_server(("127.0.0.1", int(os.environ["PORT"]))) as listener, weir.testing.Store(model=MODEL, flags=FLAGS) as store:
    seed(store)
    os.environ["WEIR_SERVER"] = store.url
    print(f"Weir's console is at {store.url}/console, and its key in {store.data}/root.key")
    print(f"Open http://127.0.0.1:{listener.getsockname()[1]} and log in as one of the users above, with the password {PASSWORD}", flush=True)
    server = uvicorn.Server(uvicorn.Config("app:app", log_level="warning", lifespan="off"))
    server.force_exit = True  # Ctrl-C does not wait for the streams of open pages
    logging.getLogger("uvicorn.error").addFilter(lambda _: not server.should_exit)  # nor does it report them as errors
    server.run([listener])
