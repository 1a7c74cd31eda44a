// The worker thread that runs all client proxies of a cluster. They have their own thread so that
// client traffic cannot delay the links between nodes, which run on the daemon's main thread.
import { isDeepStrictEqual } from 'node:util';
import { parentPort } from 'node:worker_threads';
import {
  KeyedSerialQueue,
  errorMessage,
  fileLogWriter,
  jsonLogger,
  randomPrng,
  systemClock,
} from '@corral/kit';
import { DescriptorReserve } from '../relay/descriptor-reserve.js';
import { ClientProxy } from './client-proxy.js';
import type { ClientProxyPlan } from './client-proxy.js';
import { LazyFaultProxy } from './lazy-fault-proxy.js';
import { serveLocalPorts } from './local-ports.js';
import type {
  WorkerResponse,
  ProxyCommand,
  WorkerRequest,
  RouteRequest,
  KillRequest,
} from './worker-messages.js';

const proxies = new Map<string, ClientProxy>();
/** Orders the commands for each node, so that none overtakes one that is replacing the node's proxy. */
const replacements = new KeyedSerialQueue();
const pendingKills = new Map<number, (error: string | undefined) => void>();
let lastKillId = 0;
const pendingRoutes: ((urls: readonly string[]) => void)[] = [];
const faultProxy = new LazyFaultProxy(
  () => [...proxies.values()].flatMap(({ urls }) => urls),
  killLeader,
);
const logger = jsonLogger({ clock: systemClock, write: fileLogWriter(2) });
const dependencies = {
  clock: systemClock,
  prng: randomPrng(),
  admit: new DescriptorReserve({ clock: systemClock, logger }).admit,
  intercept: faultProxy.intercept.bind(faultProxy),
};

async function handleCommand(command: ProxyCommand): Promise<unknown> {
  switch (command.kind) {
    case 'set':
      // The state is applied outside the queue, so that a newer one can supersede a wait for the port.
      return replacements
        .run(command.node, () => ensureProxy(command.node, command.plan))
        .then((proxy) => proxy.setState(command.state));
    case 'remove':
      return replacements.run(command.node, async () => {
        const proxy = proxies.get(command.node);
        proxies.delete(command.node);
        await proxy?.close();
      });
    case 'reset':
    case 'probe':
      return proxies.get(command.node)?.[command.kind]();
    case 'watch':
      return faultProxy.load();
    case 'fail':
      return faultProxy.failNext(command.failure);
    case 'forget':
      faultProxy.cancelAll();
      return undefined;
    case 'unwatched':
      return proxies.values().reduce((sum, proxy) => sum + proxy.unwatchedCount, 0);
    case 'used':
      return proxies.values().some((proxy) => proxy.isUsed);
    case 'ports':
      return serveLocalPorts(command.ports, { ...dependencies, route });
    case 'route':
      return pendingRoutes.shift()?.(command.urls);
    case 'killed':
      return pendingKills.get(command.wish)?.(command.error);
    default:
      return command satisfies never;
  }
}

async function ensureProxy(node: string, plan: ClientProxyPlan): Promise<ClientProxy> {
  const previous = proxies.get(node);
  if (previous !== undefined && isDeepStrictEqual(previous.plan, plan)) return previous;
  const proxy = new ClientProxy(plan, dependencies);
  proxies.set(node, proxy);
  await previous?.close();
  return proxy;
}

/** Asks the daemon for the member URLs to try, because only the daemon knows the active faults. */
function route(): Promise<readonly string[]> {
  parentPort?.postMessage({ wantsRoute: true } satisfies RouteRequest);
  return new Promise((resolve) => pendingRoutes.push(resolve));
}

function killLeader(memberUrl: string): Promise<void> {
  lastKillId += 1;
  const killId = lastKillId;
  parentPort?.postMessage({ wish: killId, toKill: memberUrl } satisfies KillRequest);
  return new Promise((resolve, reject) => {
    pendingKills.set(killId, (error) => {
      pendingKills.delete(killId);
      if (error === undefined) resolve();
      else reject(new Error(error));
    });
  });
}

parentPort?.on('message', ({ id, order: command }: WorkerRequest) => {
  const respond = (response: WorkerResponse): void => parentPort?.postMessage(response);
  handleCommand(command).then(
    (result) => respond({ id, result }),
    (error: unknown) => respond({ id, error: errorMessage(error) }),
  );
});
