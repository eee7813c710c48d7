INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "weir.django"]
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
    "weir.django.Middleware",
]
WEIR = {"host_key_file": "host.key", "open_paths": ["/accounts/"], "login_url": "/accounts/login/"}
