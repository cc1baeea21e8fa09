"""Checks django-redis with one cache alias for each node. All aliases use the same keys in database 1."""
from concurrent.futures import ThreadPoolExecutor

from django.conf import settings
from django.core.cache import caches

from support import URLS, expect, unique

prefix = unique("site")
settings.configure(CACHES={
    str(number): {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"{url}/1", "KEY_PREFIX": prefix}
    for number, url in enumerate(URLS)
})


def cache(n):
    return caches[str(n % len(URLS))]


def increment_with_lock(n):
    with cache(n).lock("lock", timeout=60):
        cache(n).set("guarded", cache(n).get("guarded", 0) + 1)


with ThreadPoolExecutor(20) as pool:
    cache(0).set("hits", 0)
    expect(sorted(pool.map(lambda n: cache(n).incr("hits"), range(200))), list(range(1, 201)))
    expect(cache(1).get("hits"), 200)
    expect(sum(pool.map(lambda n: cache(n).add("winner", n), range(20))), 1)
    list(pool.map(increment_with_lock, range(40)))
    expect(cache(2).get("guarded"), 40)

pages = {f"page{n}": {"number": n} for n in range(100)}
cache(0).set_many(pages, timeout=600)
expect(cache(1).get_many(list(pages)), pages)
expect(0 < cache(2).ttl("page0") <= 600, True)
cache(2).delete_pattern("page*")
expect(sorted(cache(0).keys("*")), ["guarded", "hits", "winner"])
