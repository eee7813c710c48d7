"""Runs an example of the manual. If it only defines a web application, this sends it a request without a credential."""

import runpy
import sys

names = runpy.run_path(sys.argv[1], run_name="__main__")
app = names.get("app")

if "INSTALLED_APPS" in names:
    import django.conf
    import django.test

    settings = {name: value for name, value in names.items() if name.isupper()}
    django.conf.settings.configure(SECRET_KEY="test", ALLOWED_HOSTS=["*"], ROOT_URLCONF="django.conf.urls.i18n", **settings)
    django.setup()
    print(django.test.Client().get("/setlang/").status_code)
elif hasattr(app, "test_client"):
    print(app.test_client().get("/notes/1").status_code)
elif app:
    import fastapi.testclient

    print(fastapi.testclient.TestClient(app).post("/objects").status_code)
