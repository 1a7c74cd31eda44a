// Scenarios with many clients, covering watchers that lose their member and clients that try to
// exhaust the server.
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import { centralConfig } from '../means/cloud-config.js';
import { memoryMiB } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { until } from '../stage/until.js';
import { failures, longestGapMs, writeTimesMs } from './latency.js';
import type { Row } from './row.js';

const watchersWanted = 10_000;
const idleWanted = 100_000;
const slowWanted = 1_000;
const bell = '/bell';
const rings = 3;

/** File descriptors to leave for the rest of this process, whose limits the nodes share. */
const reserved = 2_000;
/**
 * Every published container port goes through docker-proxy. With 3,600 connections, the
 * docker-proxy of Docker 20.10 died and the node became unreachable.
 */
const dockerProxyMax = 2_000;

/**
 * Limits the size of request bodies. Without this, a member accepts 10 MB bodies as etcd does, and
 * they slow it down just as much.
 */
const limited = centralConfig({ service: ['Environment=ETCD_LIMIT_FORM_BYTES=1500000'] });

export const crowds: readonly Row[] = [
  {
    id: 'E26',
    needsCorral: true,
    fault: `${watchersWanted} watchers, and the leader is killed`,
    promise: 'all go on at the others, none misses an event; memory does not go on growing',
    run: killUnderWatchers,
  },
  {
    id: 'E27',
    needsCorral: true,
    fault: `${slowWanted} slow connections, bodies of 10 MB, ${idleWanted} idle sockets`,
    promise: 'with a limit for bodies they are refused, others are served, nobody else leads',
    cluster: { cloudConfigs: { central: limited } },
    run: abuse,
  },
];

async function killUnderWatchers(stage: Stage): Promise<void> {
  const names = await stage.names();
  const [leader = '', other = ''] = names;
  const load = await stage.load({ rate: 20 });
  const before = await memoryMiB(stage, other);
  const { nodes } = await stage.cluster.status({ units: false });
  const urls = nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  const count = socketsFor(stage, watchersWanted);
  // Use one controller per watcher. With a shared signal, adding or removing each of its thousands
  // of listeners would take linear time.
  const ends = Array.from({ length: count }, () => new AbortController());
  const endAll = (): Promise<void> => {
    for (const end of ends) end.abort();
    return Promise.resolve();
  };
  stage.undo(endAll);
  const clients = urls.map(
    (_, i) => new EtcdClient({ endpoints: [...urls.slice(i), ...urls.slice(0, i)] }),
  );
  const [bellman] = clients;
  if (bellman === undefined) throw new Error('no node has a client URL');
  const { etcdIndex } = await bellman.keys.get('', { quorum: true });
  const heard = new Array<number>(count).fill(0);
  const listen = async (i: number, signal: AbortSignal): Promise<void> => {
    const client = clients[i % clients.length] ?? bellman;
    const options = { waitIndex: etcdIndex + 1, signal };
    for await (const { node } of client.watch(bell, options)) {
      // Accept only the next number in the sequence, so that a watcher that misses an event never
      // catches up.
      if (node.value === String((heard[i] ?? 0) + 1)) heard[i] = Number(node.value);
    }
  };
  const listening = ends.map(({ signal }, i) => listen(i, signal));
  const ring = async (number: number): Promise<number> => {
    await stage.world.client().then((client) => client.keys.set(bell, String(number)));
    return stage.time(() =>
      until(
        `${count} watchers to receive event ${number}`,
        () => heard.every((one) => one >= number),
        180_000,
      ),
    );
  };
  stage.saw('watchers', count);
  stage.saw('all heard the first event after', await ring(1), 'ms');
  await stage.kill(leader);
  let slowest = 0;
  for (let number = 2; number <= rings; number += 1)
    slowest = Math.max(slowest, await ring(number));
  stage.saw('after the kill', slowest, 'ms', { most: 30_000 });
  const during = await memoryMiB(stage, other);
  await endAll();
  await Promise.all(listening);
  for (const client of clients) client.close();
  await stage.progress(load, 100);
  const after = await memoryMiB(stage, other);
  stage.saw('memory of a member before', before, 'MiB');
  stage.saw('during', during, 'MiB');
  // Compare with the peak, because V8 does not return heap memory immediately.
  stage.saw('after', after, 'MiB', { most: 1.25 * during });
}

async function abuse(stage: Stage): Promise<void> {
  const names = await stage.names();
  const [leader = ''] = names;
  const load = await stage.load({ clients: 6 });
  const calm = systemClock.now();
  await stage.progress(load, 300);
  const from = systemClock.now();
  const { clientUrls } = await stage.cluster.resolve(leader);
  const target = new URL(clientUrls[0] ?? '');
  const idle = socketsFor(stage, idleWanted + slowWanted) - slowWanted;
  const sockets: Socket[] = [];
  const open = async (count: number, first: string): Promise<void> => {
    for (let i = 0; i < count; i += 1) {
      const socket = connect({ host: target.hostname, port: Number(target.port) });
      socket.on('error', () => undefined);
      socket.write(first);
      sockets.push(socket);
      // Wait for the member to accept each batch. The scenario tests connections that stay open,
      // not a high connection rate.
      if (i % 500 === 499) await (await fetch(new URL('/version', target))).text();
    }
  };
  stage.undo(() => {
    for (const socket of sockets) socket.destroy();
    return Promise.resolve();
  });
  await open(slowWanted, 'GET /v2/keys/ HTTP/1.1\r\n');
  await open(idle, '');
  stage.broke(`${sockets.filter(({ readyState }) => readyState === 'open').length} sockets held`);
  const drip = systemClock.every(1_000, () => {
    for (const socket of sockets.slice(0, slowWanted)) if (socket.writable) socket.write('X');
  });
  const bodies = Array.from({ length: 20 }, () => putLarge(target));
  const refused = (await Promise.all(bodies)).filter((status) => status === 413);
  await stage.sleep(5_000);
  drip.cancel();
  const history = load.history;
  stage.saw('idle sockets', idle);
  stage.saw('bodies refused', refused.length, '', { least: bodies.length });
  stage.saw('p50 before', writeTimesMs(history, { from: calm, to: from }).p50, 'ms');
  stage.saw('p50 meanwhile', writeTimesMs(history, { from }).p50, 'ms');
  stage.saw('no write for', longestGapMs(history, { from }), 'ms', { most: 2_000 });
  stage.saw('requests failed', failures(history, { from }).length, '', { most: 0 });
  stage.lasts('changes of leader', stage.leaders.changesSince(from));
}

/** All requests share this body. Otherwise building the strings would make the clients slower than the member. */
const largeBody = Buffer.from(`value=${'x'.repeat(9_900_000)}`);

/** Returns the response's status code, or 0 if the request failed. */
function putLarge(target: URL): Promise<number> {
  return new Promise((resolve) => {
    const asked = request(new URL('/v2/keys/huge', target), {
      method: 'PUT',
      headers: { 'Content-Type': 'application/x-www-form-urlencoded' },
    });
    asked.on('error', () => resolve(0));
    asked.on('response', (answer) => {
      answer.resume();
      answer.on('close', () => resolve(answer.statusCode ?? 0));
    });
    asked.end(largeBody);
  });
}

/**
 * Caps a number of sockets to what `ulimit -n` or docker-proxy allows, and adds a note to the
 * result if it was reduced.
 */
function socketsFor(stage: Stage, wanted: number): number {
  const limits = readFileSync('/proc/self/limits', 'utf8');
  const [, soft = '1024'] = /^Max open files\s+(\d+)/m.exec(limits) ?? [];
  const isDocker = stage.runtime === 'docker';
  const most = isDocker ? dockerProxyMax : Number(soft) - reserved;
  const count = Math.max(100, Math.min(wanted, most));
  if (count < wanted) {
    const why = isDocker ? 'docker-proxy crashes at a few thousand' : `ulimit -n is ${soft}`;
    stage.notes.push(`scaled from ${wanted} sockets to ${count}: ${why}`);
  }
  return count;
}
