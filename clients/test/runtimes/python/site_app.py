"""A Django site and its Celery tasks. The client is created, and first used, before the workers are forked."""

import os

from celery import Celery
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import connection
from django.http import HttpRequest, HttpResponse
from django.urls import path
from sse_cluster import Client

settings.configure(
    ROOT_URLCONF=__name__,
    ALLOWED_HOSTS=["*"],
    DEBUG_PROPAGATE_EXCEPTIONS=True,  # gunicorn logs them
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
)
events = Client(os.environ["SSE_NODE"])
events.publish("started", os.getpid())
celery = Celery(broker=os.environ.get("BROKER", "memory://"))


def query(number: int) -> str:
    with connection.cursor() as cursor:
        cursor.execute("SELECT %s", [number])
        return str(cursor.fetchone()[0])


def work(number: int) -> None:
    """Alternates between the client and the database, also inside the source of a run."""
    events.publish("jobs", number)
    events.write(f"runs/{number}", (query(digit) for digit in range(3)), writer_timeout=60)
    query(number)


def view(request: HttpRequest, number: int) -> HttpResponse:
    work(number)
    return HttpResponse(query(number))


task = celery.task(work)
urlpatterns = [path("work/<int:number>", view)]
application = get_wsgi_application()
