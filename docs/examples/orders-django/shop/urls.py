from django.contrib.auth.views import LoginView
from django.urls import path

from . import views

urlpatterns = [
    path("", views.index),
    path("login", LoginView.as_view(template_name="login.html", next_page="/")),
    path("token", views.token),
    path("notifications", views.notifications),
    path("orders", views.create_order),
    path("orders/<int:order_id>/ship", views.ship_order),
    path("orders/<int:order_id>/delete", views.delete_order),
]
