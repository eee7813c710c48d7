"""Prints the reads per second of one process, the cost of keeping digits, and the median time that each adapter adds to a request."""

import asyncio
import json
import random
import statistics
import time
import timeit
from concurrent.futures import ThreadPoolExecutor

import django.conf
import django.http
import django.test
import django.urls
import fastapi
import flask
import httpx

import weir
import weir.fastapi
import weir.flask
import weir.values

READS, REQUESTS = 10_000, 2_000
store = weir.Client()
note = store.object.create(type="note", data={"title": "draft"})["id"]
headers = {"Authorization": "Bearer " + store.token}


def read(count):
    for _ in range(count):
        store.object.get(note)


read(READS // 5)  # the first calls of a node are slower
for threads in 1, 8:
    start = time.perf_counter()
    with ThreadPoolExecutor(threads) as pool:
        list(pool.map(read, [READS // threads] * threads))
    print(f"{threads} threads: {READS / (time.perf_counter() - start):.0f} reads/s")

store.object.create_many(items=[{"type": "product", "data": {"price": n + 0.25, "weight": random.random()}} for n in range(50)])
page = store.call("GET", "/v1/objects", {"type": "product"}, raw=True)
vector = json.dumps([random.random() for _ in range(1000)]).encode()
for name, content in ("a page of 50 objects with two fractions each", page), ("1,000 fractions of 17 digits", vector):
    plain = min(timeit.repeat(lambda: json.loads(content), number=100)) * 10
    exact = min(timeit.repeat(lambda: weir.values.decode(content, decimals=False), number=100)) * 10
    print(f"{name}: decoded in {exact:.2f} ms, and by json.loads in {plain:.2f} ms")

django.conf.settings.configure(
    ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test", MIDDLEWARE=["weir.django.Middleware"], WEIR={"open_paths": ["/open"]}
)
django.setup()
urlpatterns = [django.urls.path("<name>", lambda request, name: django.http.HttpResponse(name))]

flask_app = flask.Flask(__name__)
weir.flask.Weir(flask_app, open_paths=["/open"])
flask_app.get("/<name>")(lambda name: name)

fastapi_app = fastapi.FastAPI()
fastapi_app.add_middleware(weir.fastapi.Middleware, open_paths=["/open"])


@fastapi_app.get("/{name}")
async def echo(name: str):
    return name


def compare(framework, get):
    """Alternate between an open path and a checked one of the same view."""
    times = {"/open": [], "/checked": []}
    for path in list(times) * REQUESTS:
        start = time.perf_counter()
        assert get(path).status_code == 200
        times[path].append(1000 * (time.perf_counter() - start))
    without, checked = map(statistics.median, times.values())
    print(f"{framework}: p50 {checked:.2f} ms, of which the middleware adds {checked - without:.2f} ms")


django_web, flask_web = django.test.Client(HTTP_AUTHORIZATION=headers["Authorization"]), flask_app.test_client()
fastapi_web, loop = httpx.AsyncClient(app=fastapi_app, base_url="http://test", headers=headers), asyncio.new_event_loop()
compare("Django", django_web.get)
compare("Flask", lambda path: flask_web.get(path, headers=headers))
compare("FastAPI", lambda path: loop.run_until_complete(fastapi_web.get(path)))
