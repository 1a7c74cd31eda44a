// Keeps a check's client away from the user's running stack. A temporary cluster usually drops the fixed host ports,
// but its services may still redirect the client to them, as Kafka does.
import { ClusterError } from '@corral/kit';
import { parsePublishRule } from '../../model/plan/rule-syntax.js';
import { findLocalListener } from '../../nodes/host/local-port.js';

/** Throws ClusterError E_PORT_TAKEN if a program listens on a host port of these values of `--publish`. */
export async function requireFixedPortsUnused(rules: readonly string[]): Promise<void> {
  for (const port of rules.flatMap((rule) => parsePublishRule(rule).hostPort ?? [])) {
    const listener = await findLocalListener(port);
    if (listener === undefined) continue;
    const { owner, ownerText } = listener;
    throw new ClusterError(
      'E_PORT_TAKEN',
      `cannot start the client: your service publishes localhost port ${port}, which is in use by ${ownerText}. ` +
        'If the service redirected the client to that port, the check would write its test data there',
      {
        details: { port, pid: owner?.pid },
        remedies: [
          'stop what uses the port, probably your running stack: "docker compose stop" or "corral stop" keeps its data',
          'remove the fixed host port from the file, so that the service does not advertise it',
        ],
      },
    );
  }
}
