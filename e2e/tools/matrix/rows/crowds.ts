// Many clients at once: watchers that lose their member, and those who mean no good.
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

/** Sockets that the rest of this process needs: the nodes share its limits. */
const reserved = 2_000;
/**
 * Docker's proxy stands before each port of a container. With 3,600 connections that of Docker 20.10 was
 * gone, and nobody could reach the node any more.
 */
const dockerProxyMax = 2_000;

/** Without it a store takes 10 MB as etcd does, and is as busy with them. */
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
  // One for each: a signal that thousands listen to takes as many steps for each that comes and goes.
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
  if (bellman === undefined) throw new Error('no node has a store');
  const { etcdIndex } = await bellman.keys.get('', { quorum: true });
  const heard = new Array<number>(count).fill(0);
  const listen = async (i: number, signal: AbortSignal): Promise<void> => {
    const client = clients[i % clients.length] ?? bellman;
    const options = { waitIndex: etcdIndex + 1, signal };
    for await (const { node } of client.watch(bell, options)) {
      // Every ring carries its number: one that is left out is never made up for.
      if (node.value === String((heard[i] ?? 0) + 1)) heard[i] = Number(node.value);
    }
  };
  const listening = ends.map(({ signal }, i) => listen(i, signal));
  const ring = async (number: number): Promise<number> => {
    await stage.world.client().then((client) => client.keys.set(bell, String(number)));
    return stage.time(() =>
      until(
        `${count} watchers to hear ring ${number}`,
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
  // The heap is not given back at once.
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
      // What is tried is that they stay, not how fast they come: the next ones wait until these are in.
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

/** One for all: clients that are busy with making text would be slower than the store. */
const largeBody = Buffer.from(`value=${'x'.repeat(9_900_000)}`);

/** The status of the answer; 0 without one. */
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

/** `requested`, or what the limit of open files leaves (`ulimit -n`), which the row then tells. */
function socketsFor(stage: Stage, wanted: number): number {
  const limits = readFileSync('/proc/self/limits', 'utf8');
  const [, soft = '1024'] = /^Max open files\s+(\d+)/m.exec(limits) ?? [];
  const isDocker = stage.runtime === 'docker';
  const most = isDocker ? dockerProxyMax : Number(soft) - reserved;
  const count = Math.max(100, Math.min(wanted, most));
  if (count < wanted) {
    const why = isDocker ? "Docker's proxy ends at some thousand" : `ulimit -n is ${soft}`;
    stage.notes.push(`scaled from ${wanted} sockets to ${count}: ${why}`);
  }
  return count;
}
