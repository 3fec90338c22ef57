from django.conf import settings
from django.contrib.auth.decorators import login_required
from django.contrib.auth.models import User
from django.db import transaction
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404, render
from django.views.decorators.http import require_POST

from .models import Notification, Order, events, user_channel


class UserRequest(HttpRequest):
    user: User  # Tells type checkers that @login_required has excluded anonymous users.


@login_required
def index(request: UserRequest) -> HttpResponse:
    config = {"node": settings.SSE_NODE, "user": str(request.user.pk), "channel": user_channel(request.user.pk)}
    return render(request, "index.html", {"config": config, "name": request.user.username})


@login_required
def token(request: UserRequest) -> HttpResponse:
    channels = [user_channel(request.user.pk), "orders/*"]
    return JsonResponse({"token": events.token(request.user.pk, subscribe=channels, expires=600)})


@login_required
def notifications(request: UserRequest) -> HttpResponse:
    newest = Notification.objects.filter(user=request.user).order_by("-id")[:20]
    return JsonResponse({"notifications": list(newest.values("id", "text"))})


@login_required
@require_POST
def create_order(request: UserRequest) -> HttpResponse:
    Order.objects.create(customer=request.user, item=request.POST["item"][:100])
    return HttpResponse(status=204)


@login_required
@require_POST
@transaction.atomic
def ship_order(request: UserRequest, order_id: int) -> HttpResponse:
    order = get_object_or_404(Order.objects.select_for_update(), pk=order_id, state="new")
    order.state = "shipped"
    order.save()
    Notification.objects.create(user=order.customer, text=f"Your order of {order.item} has shipped")
    return HttpResponse(status=204)


@login_required
@require_POST
def delete_order(request: UserRequest, order_id: int) -> HttpResponse:
    get_object_or_404(Order, pk=order_id).delete()
    return HttpResponse(status=204)
