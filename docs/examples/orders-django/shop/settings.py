import os

SSE_NODE = os.environ.get("SSE_NODE", "http://127.0.0.1:8080")
SSE_SECRET = os.environ["JWT_SECRET"]

DEBUG = True
SECRET_KEY = "for-local-development-only"
ROOT_URLCONF = "shop.urls"
LOGIN_URL = "/login"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
INSTALLED_APPS = ["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "shop"]
MIDDLEWARE = [
    "django.contrib.sessions.middleware.SessionMiddleware",
    "django.middleware.csrf.CsrfViewMiddleware",
    "django.contrib.auth.middleware.AuthenticationMiddleware",
]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}]
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.sqlite3",
        "NAME": "db.sqlite3",
        # SQLite ignores select_for_update(), so each transaction locks the database instead.
        "OPTIONS": {"transaction_mode": "IMMEDIATE", "timeout": 30},
    }
}
