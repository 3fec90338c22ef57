from typing import Any

from django.conf import settings
from django.db import models, transaction
from django.db.models.signals import post_delete, post_save
from django.dispatch import receiver
from sse_cluster import Client

# A user is waiting for the response, so give up after 2 seconds instead of the default 30.
events = Client(settings.SSE_NODE, secret=settings.SSE_SECRET, claims={"aud": "shop-events"}, retry_timeout=2)


class Order(models.Model):
    customer = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE)
    item = models.CharField(max_length=100)
    state = models.CharField(max_length=20, default="new")


class Notification(models.Model):
    user = models.ForeignKey(settings.AUTH_USER_MODEL, on_delete=models.CASCADE)
    text = models.TextField()


def user_channel(user_id: object) -> str:
    return f"users/{user_id}"


@receiver(post_save, sender=Notification)
def notification_saved(instance: Notification, **kwargs: Any) -> None:
    channel = user_channel(instance.user_id)
    data = {"id": instance.pk, "text": instance.text}
    transaction.on_commit(lambda: events.publish(channel, data), robust=True)


@receiver([post_save, post_delete], sender=Order)
def order_changed(instance: Order, **kwargs: Any) -> None:
    order_id = instance.pk  # Django clears instance.pk after a delete.
    transaction.on_commit(lambda: publish_order(order_id), robust=True)


@transaction.atomic
def publish_order(order_id: int) -> None:
    """Sets the order's current value to its row, or removes the value if the row was deleted."""
    order = Order.objects.select_for_update().filter(pk=order_id).first()
    if order is None:
        events.remove(f"orders/{order_id}")
    else:
        row = {"id": order.pk, "item": order.item, "customer": order.customer.username, "state": order.state}
        events.publish(f"orders/{order_id}", row)
