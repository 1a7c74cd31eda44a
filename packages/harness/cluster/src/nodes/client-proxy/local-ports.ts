// Serves the localhost ports of `--port`. Each connection is relayed to the first member that
// accepts it.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { Listener, localhostAddresses, resetConnection, unbracketHost } from '@corral/kit';
import type { Clock, Prng } from '@corral/kit';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { AdmitConnection } from '../relay/connect-target.js';
import { RelayedConnection } from '../relay/relayed-connection.js';

type Dependencies = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly admit: AdmitConnection;
  /** Returns the members' client URLs in order of preference. */
  readonly route: () => Promise<readonly string[]>;
};

/** Listens on `ports` until this thread exits. Throws the system error if a port cannot be bound. */
export async function serveLocalPorts(
  ports: readonly number[],
  dependencies: Dependencies,
): Promise<void> {
  const listener = await Listener.open(ports.flatMap(localhostAddresses));
  listener.serve((accepted) => void forward(accepted, dependencies));
}

async function forward(
  accepted: Socket,
  { clock, prng, admit, route }: Dependencies,
): Promise<void> {
  for (const url of admit(accepted) ? await route() : []) {
    const { hostname, port } = new URL(url);
    const address = { host: unbracketHost(hostname), port: Number(port) };
    const target = connect({ ...address, allowHalfOpen: true, noDelay: true });
    try {
      await once(target, 'connect');
    } catch {
      continue;
    }
    if (!admit(target)) {
      target.destroy();
      break;
    }
    const connection = new RelayedConnection({ accepted, target, clock, prng }, () => undefined);
    connection.setRules(healthyLinkRule, healthyLinkRule);
    connection.start();
    return;
  }
  resetConnection(accepted);
}
