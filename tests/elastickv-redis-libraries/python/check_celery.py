"""Checks Celery with one worker on each node. The broker uses database 0, and the results use database 1."""
from celery import Celery, chain, chord, group
from redis import Redis

from support import URLS, expect, unique, until, workers

app = Celery("check_celery", broker=f"{URLS[0]}/0", backend=f"{URLS[-1]}/1")
redis = Redis.from_url(URLS[0])


@app.task(name="double")
def double(n, counter):
    redis.incr(counter)
    return 2 * n


@app.task(name="total")
def total(numbers):
    return sum(numbers)


@app.task(name="third_attempt", bind=True)
def third_attempt(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0.2)
    return self.request.retries


def worker(number, url):
    return ["-m", "celery", "--quiet", "--app=check_celery", f"--broker={url}/0", f"--result-backend={url}/1",
            "worker", "--concurrency=2", f"--hostname=worker{number}", "--loglevel=ERROR"]


def main():
    counter = unique("runs")
    with workers(worker(number, url) for number, url in enumerate(URLS)):
        until("all workers answer a broadcast", lambda: len(app.control.ping(limit=len(URLS))) == len(URLS))
        expect(group(double.s(n, counter) for n in range(100))().get(timeout=120), [2 * n for n in range(100)])
        expect(chord(double.s(n, counter) for n in range(30))(total.s()).get(timeout=120), 870)
        expect(chain(double.s(1, counter), double.s(counter), double.s(counter))().get(timeout=120), 8)
        expect(third_attempt.delay().get(timeout=120), 2)
        expect(int(redis.get(counter)), 133)


if __name__ == "__main__":
    main()
