"""With --preload, gunicorn imports the application before its workers patch anything, which is too late for Django."""

from gevent import monkey

monkey.patch_all()
