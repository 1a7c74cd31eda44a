// The program that delays the packets that a container node receives. It uses only Node's own modules,
// and inherits its two sockets from the launcher in packet-delay.ts.
//
//   node PROGRAM NETLINK_FD LISTENER_FD
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { NetfilterQueues } from './netfilter-queues.js';
import { PacketScheduler } from './packet-scheduler.js';
import type { DelayRequest } from './protocol.js';

/**
 * The longest delay that `setTimeout` accepts. Node fires a longer timer immediately. Capping the delay is
 * safe, because the scheduler sets a new timer if one fires early.
 */
const timerMsMax = 2 ** 31 - 1;

process.title = 'corral-delay';
process.on('uncaughtException', (error) => {
  console.error(error);
  exit();
});

const queues = new NetfilterQueues(Number(process.argv[2]));
const scheduler = new PacketScheduler({
  clock: {
    now: () => performance.now(),
    setTimer(delayMs, callback) {
      const timer = setTimeout(callback, Math.min(Math.max(0, delayMs), timerMsMax));
      return { cancel: () => clearTimeout(timer) };
    },
  },
  prng: { next: Math.random },
  release: (queue, lastId) => queues.release(queue, lastId),
});
const bindError = queues.bind();
if (bindError === undefined)
  void queues.receive((queue, id, bytes) => scheduler.add(queue, id, bytes));

createServer((socket) => {
  const lines = createInterface(socket);
  // Ignore connection errors, so that a client that is killed does not crash this program and end the delays.
  for (const emitter of [socket, lines] as NodeJS.EventEmitter[])
    emitter.on('error', () => undefined);
  lines.once('line', (line) => {
    const request = JSON.parse(line) as DelayRequest;
    if (request === 'stop') {
      queues.releaseAll();
      exit();
      return;
    }
    scheduler.setDelays(request);
    socket.end(bindError === undefined ? 'ok\n' : `cannot bind a netfilter queue: ${bindError}\n`);
  });
}).listen({ fd: Number(process.argv[3]) });

/** Exits with SIGKILL, because `process.exit` would wait forever for the thread that reads the netlink socket. */
function exit(): void {
  process.kill(process.pid, 'SIGKILL');
}
