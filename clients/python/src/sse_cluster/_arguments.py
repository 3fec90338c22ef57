"""Checks the arguments of public methods, and explains common mistakes."""

import difflib
import functools
import inspect
import math
import numbers
import warnings
from collections.abc import Callable, Iterable, Mapping
from datetime import timedelta
from decimal import Decimal
from typing import Any, TypeVar, cast

Function = TypeVar("Function", bound=Callable[..., Any])

Names = str | Iterable[str]
Duration = float | timedelta


def warn(message: str) -> None:
    """Issues a warning that points to the application's line."""
    level, frame = 1, inspect.currentframe()
    while frame and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(message, stacklevel=level)


def to_seconds(name: str, value: object) -> float:
    if isinstance(value, timedelta):
        return value.total_seconds()
    if isinstance(value, bool) or not isinstance(value, numbers.Real | Decimal):
        raise TypeError(f"{name}: expected a number of seconds or a timedelta, got {value!r}")
    if math.isnan(value):
        raise ValueError(f"{name}: expected a number of seconds or a timedelta, got {value!r}")
    return float(value)


def to_finite_seconds(name: str, value: object) -> float:
    seconds = to_seconds(name, value)
    if math.isinf(seconds):
        raise ValueError(f"{name}: expected a finite number of seconds, got {seconds}")
    return seconds


def to_list(name: str, names: Names) -> list[str]:
    if isinstance(names, str):
        return [names]
    if not isinstance(names, Iterable):
        raise TypeError(f"{name}: expected a string or a list of strings, got {type(names).__name__}")
    return list(names)


def to_channels(channels: Names, match: bool) -> list[str]:
    """The channels or patterns of `subscribe` and `values`."""
    names = to_list("channels", channels)
    for name in names:
        if not match and isinstance(name, str) and "*" in name:
            warn(f'channels: "{name}" is treated as the name of one channel; pass match=True to use it as a pattern')
    return names


def explain_misuse(method: Function) -> Function:
    """Replaces Python's errors for misplaced and unknown options with ones that say what to write instead."""
    check = _checker_of(method)

    @functools.wraps(method)
    def call(*args: Any, **options: Any) -> Any:
        check(len(args), options)
        return method(*args, **options)

    @functools.wraps(method)
    async def call_async(*args: Any, **options: Any) -> Any:
        check(len(args), options)
        return await method(*args, **options)

    return cast(Function, call_async if inspect.iscoroutinefunction(method) else call)


def _checker_of(method: Callable[..., Any]) -> Callable[[int, Mapping[str, object]], None]:
    parameters = inspect.signature(method).parameters
    keywords = [name for name, parameter in parameters.items() if parameter.kind is parameter.KEYWORD_ONLY]
    positional = [name for name in parameters if name not in keywords]
    title = "Client" if method.__name__ == "__init__" else method.__name__

    def check(count: int, options: Mapping[str, object]) -> None:
        if count > len(positional):
            example = f"{title}({', '.join(positional[1:])}, {keywords[0]}=...)"
            raise TypeError(f"{title}: got too many positional arguments; pass options by name, as in {example}")
        for name in options:
            if name not in parameters:
                similar = difflib.get_close_matches(name.lower(), keywords, 1)
                advice = f'did you mean "{similar[0]}"?' if similar else f"the options are {', '.join(keywords)}"
                raise TypeError(f'{title}: got the unknown option "{name}"; {advice}')

    return check
