// Checks socket.io's Redis adapter with one socket.io server on each node and four clients on each server.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { createAdapter } = require('@socket.io/redis-adapter');
const { createClient } = require('redis');
const { Server } = require('socket.io');
const { io: connect } = require('socket.io-client');
const { urls, range, until, run } = require('./support');

async function startServer(url) {
  const publisher = createClient({ url });
  const subscriber = publisher.duplicate();
  await Promise.all([publisher.connect(), subscriber.connect()]);
  const http = createServer();
  const io = new Server(http, { adapter: createAdapter(publisher, subscriber) });
  io.on('connection', (socket) => socket.join(socket.handshake.query.room));
  await once(http.listen(0, '127.0.0.1'), 'listening');
  return { io, port: http.address().port };
}

async function startClient(port, room) {
  const socket = connect(`http://127.0.0.1:${port}`, { query: { room }, forceNew: true });
  const received = [];
  socket.on('news', (sender, n) => received.push({ sender, n }));
  socket.on('question', (reply) => reply(socket.id));
  await once(socket, 'connect');
  return { id: socket.id, room, received };
}

run(async () => {
  const servers = await Promise.all(urls.map(startServer));
  const clients = await Promise.all(
    servers.flatMap(({ port }) => ['red', 'red', 'blue', 'blue'].map((room) => startClient(port, room))),
  );
  const red = clients.filter((client) => client.room === 'red');
  const ids = (sockets) => sockets.map((socket) => socket.id).sort();
  for (const { io } of servers) {
    await until('all servers have subscribed', async () => (await io.of('/').adapter.serverCount()) === servers.length);
    assert.deepEqual(ids(await io.fetchSockets()), ids(clients));
    assert.deepEqual(ids(await io.in('red').fetchSockets()), ids(red));
    assert.deepEqual((await io.timeout(30_000).emitWithAck('question')).sort(), ids(clients));
  }

  range(100).forEach((n) => servers.forEach(({ io }, sender) => io.to('red').emit('news', sender, n)));
  await until('all broadcasts have arrived', () => red.every((c) => c.received.length >= 100 * servers.length));
  for (const { room, received } of clients) {
    for (const sender of servers.keys()) {
      const numbers = received.filter((message) => message.sender === sender).map((message) => message.n);
      assert.deepEqual(numbers, room === 'red' ? range(100) : []);
    }
  }
});
