"""Checks RQ with one producer and one worker on each node."""
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry, Worker, get_current_job

from support import URLS, expect, unique, until, workers


def double(n, counter):
    get_current_job().connection.incr(counter)
    return 2 * n


def third_attempt(counter):
    attempt = get_current_job().connection.incr(counter)
    if attempt < 3:
        raise ValueError("planned failure")
    return attempt


def result_of_dependency():
    return get_current_job().dependency.return_value()


def main():
    name, counter = unique("jobs"), unique("runs")
    queues = [Queue(name, connection=Redis.from_url(url)) for url in URLS]
    queue = queues[0]
    command = ["-m", "rq.cli", "worker", "--with-scheduler", "--logging_level=CRITICAL", name, "--url"]
    with workers([*command, url] for url in URLS), ThreadPoolExecutor(6) as pool:
        until("all workers have registered", lambda: Worker.count(queue=queue) == len(URLS))
        jobs = list(pool.map(lambda n: queues[n % len(queues)].enqueue("check_rq.double", n, counter), range(40)))
        jobs.append(queue.enqueue("check_rq.third_attempt", unique("attempts"), retry=Retry(max=2)))
        jobs.append(queue.enqueue_in(timedelta(seconds=1), "check_rq.double", 50, counter))
        jobs.append(queue.enqueue("check_rq.result_of_dependency", depends_on=jobs[-1]))
        failing = queue.enqueue("check_rq.third_attempt", unique("attempts"))
        until("all jobs have finished", lambda: queue.finished_job_registry.count == len(jobs))
        expect([job.return_value(refresh=True) for job in jobs], [2 * n for n in range(40)] + [3, 100, 100])
        until("the failed job is registered", lambda: queue.failed_job_registry.get_job_ids() == [failing.id])
        expect(int(queue.connection.get(counter)), 41)


if __name__ == "__main__":
    main()
