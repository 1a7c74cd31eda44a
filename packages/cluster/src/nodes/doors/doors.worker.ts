// The worker thread that runs all client proxies of a cluster. It keeps client traffic from
// delaying the links between nodes, which run on the daemon's main thread.
import { isDeepStrictEqual } from 'node:util';
import { parentPort } from 'node:worker_threads';
import { errorMessage, randomPrng, systemClock } from '@corral/kit';
import { Door } from './door.js';
import type { DoorPlan } from './door.js';
import { DoorWitness } from './door-witness.js';
import { serveLocalPorts } from './local-ports.js';
import type { Answer, Order, Request, RouteWish, Wish } from './orders.js';

const doors = new Map<string, Door>();
const wishes = new Map<number, (error: string | undefined) => void>();
let lastWish = 0;
const routeWishes: ((urls: readonly string[]) => void)[] = [];
const witness = new DoorWitness(() => [...doors.values()].flatMap(({ urls }) => urls), killLeader);
const seams = {
  clock: systemClock,
  prng: randomPrng(),
  watch: witness.before.bind(witness),
};

async function obey(order: Order): Promise<unknown> {
  switch (order.kind) {
    case 'set':
      return (await place(order.node, order.plan)).set(order.state);
    case 'remove': {
      const door = doors.get(order.node);
      doors.delete(order.node);
      return door?.close();
    }
    case 'reset':
    case 'probe':
      return doors.get(order.node)?.[order.kind]();
    case 'watch':
      return witness.load();
    case 'fail':
      return witness.failNext(order.failure);
    case 'forget':
      witness.forget();
      return undefined;
    case 'unwatched':
      return [...doors.values()].reduce((sum, door) => sum + door.unwatched, 0);
    case 'used':
      return [...doors.values()].some((door) => door.isUsed);
    case 'ports':
      return serveLocalPorts(order.ports, { ...seams, route });
    case 'route':
      return routeWishes.shift()?.(order.urls);
    case 'killed':
      return wishes.get(order.wish)?.(order.error);
    default:
      return order satisfies never;
  }
}

/** Returns the node's proxy, and replaces it first if its plan has changed. */
async function place(node: string, plan: DoorPlan): Promise<Door> {
  const before = doors.get(node);
  if (before !== undefined && isDeepStrictEqual(before.plan, plan)) return before;
  const door = new Door(plan, seams);
  doors.set(node, door);
  await before?.close();
  return door;
}

/** Asks the daemon for the member URLs to try, because only the daemon knows the active faults. */
function route(): Promise<readonly string[]> {
  parentPort?.postMessage({ wantsRoute: true } satisfies RouteWish);
  return new Promise((resolve) => routeWishes.push(resolve));
}

/** Asks the daemon to kill the member at `memberUrl`. */
function killLeader(toKill: string): Promise<void> {
  lastWish += 1;
  const wish = lastWish;
  parentPort?.postMessage({ wish, toKill } satisfies Wish);
  return new Promise((resolve, reject) => {
    wishes.set(wish, (error) => {
      wishes.delete(wish);
      if (error === undefined) resolve();
      else reject(new Error(error));
    });
  });
}

parentPort?.on('message', ({ id, order }: Request) => {
  const answer = (value: Answer): void => parentPort?.postMessage(value);
  obey(order).then(
    (result) => answer({ id, result }),
    (error: unknown) => answer({ id, error: errorMessage(error) }),
  );
});
