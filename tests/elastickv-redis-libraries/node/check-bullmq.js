// Checks BullMQ with one producer and one worker on each node.
const assert = require('node:assert/strict');
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');
const { servers, range, unique, until, run } = require('./support');

const errors = [];

function watched(emitter) {
  return emitter.on('error', (error) => errors.push(error));
}

async function open(processor) {
  const name = unique('jobs');
  const queues = servers.map((connection) => watched(new Queue(name, { connection })));
  // The listener starts at the beginning of the event stream, so that the listener cannot miss an early event.
  const events = watched(new QueueEvents(name, { connection: servers.at(-1), lastEventId: '0' }));
  const completed = new Map();
  const failed = new Map();
  events.on('completed', ({ jobId, returnvalue }) => completed.set(jobId, returnvalue));
  events.on('failed', ({ jobId, failedReason }) => failed.set(jobId, failedReason));
  const workers = servers.map((connection) => watched(new Worker(name, processor, { connection, concurrency: 4 })));
  await Promise.all([...queues, events, ...workers].map((each) => each.waitUntilReady()));
  const close = () => Promise.all([...workers, events, ...queues].map((each) => each.close()));
  return { name, queues, completed, failed, close };
}

async function everyJobRunsOnce() {
  const runs = [];
  const { queues, completed, close } = await open(async (job) => {
    runs.push(job.data.n);
    return job.data.n * 2;
  });
  const single = range(150).map((n) => queues[n % queues.length].add('double', { n }, { priority: n % 3 }));
  const bulk = queues[0].addBulk(range(150).map((n) => ({ name: 'double', data: { n: 150 + n } })));
  const jobs = [...(await Promise.all(single)), ...(await bulk)];
  await until('300 jobs are completed', () => completed.size === 300);
  assert.deepEqual(runs.sort((a, b) => a - b), range(300));
  jobs.forEach((job) => assert.equal(completed.get(job.id), job.data.n * 2));
  assert.deepEqual(await queues.at(-1).getJobCounts('completed', 'active', 'waiting'), {
    completed: 300,
    active: 0,
    waiting: 0,
  });
  await close();
}

async function failedJobsAreRetried() {
  const { queues, completed, failed, close } = await open(async (job) => {
    if (job.attemptsMade < job.data.failures) {
      throw new Error('planned failure');
    }
    return job.attemptsMade;
  });
  const options = { attempts: 3, backoff: { type: 'exponential', delay: 50 } };
  const jobs = await Promise.all(range(20).map((n) => queues[n % queues.length].add('try', { failures: n % 4 }, options)));
  await until('20 jobs have ended', () => completed.size + failed.size === 20);
  for (const { id, data } of jobs) {
    assert.equal(completed.get(id) ?? failed.get(id), data.failures < 3 ? data.failures : 'planned failure');
  }
  await close();
}

async function delayedJobsWait() {
  const { queues, completed, close } = await open(async (job) => Date.now() - job.timestamp);
  const jobs = await Promise.all(range(20).map((n) => queues[n % queues.length].add('later', {}, { delay: 500 + 50 * n })));
  await until('20 delayed jobs are completed', () => completed.size === 20);
  jobs.forEach((job, n) => assert.ok(completed.get(job.id) >= 500 + 50 * n, `Job ${job.id} ran too early.`));
  await close();
}

async function parentsSeeTheResultsOfTheirChildren() {
  const { name, completed, close } = await open(async (job) =>
    job.name === 'part' ? job.data.n : Object.values(await job.getChildrenValues()).reduce((a, b) => a + b),
  );
  const producers = servers.map((connection) => watched(new FlowProducer({ connection })));
  const children = range(10).map((n) => ({ name: 'part', queueName: name, data: { n } }));
  const flows = await Promise.all(producers.map((each) => each.add({ name: 'sum', queueName: name, children })));
  await until('all flows are completed', () => completed.size === 11 * flows.length);
  flows.forEach((flow) => assert.equal(completed.get(flow.job.id), 45));
  await Promise.all([close(), ...producers.map((each) => each.close())]);
}

run(async () => {
  await everyJobRunsOnce();
  await failedJobsAreRetried();
  await delayedJobsWait();
  await parentsSeeTheResultsOfTheirChildren();
  assert.deepEqual(errors, []);
});
