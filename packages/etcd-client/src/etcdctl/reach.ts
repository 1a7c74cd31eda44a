// How etcdctl reaches a cluster: endpoints from flags, variables or SRV records, and the files of
// TLS. Order and texts are etcdctl's. (etcdctl 2.3, command/util.go; client/srv.go)
import { errorMessage, isMarked, readClientTls } from '@corral/kit';
import type { ClientTls } from '@corral/kit';
import { discover } from '../command-line/connection.js';
import type { Io } from '../command-line/io.js';
import { defaultEndpoints, readEndpointList } from '../endpoints.js';
import type { Parsed } from './flags.js';
import { EtcdctlExit } from './context.js';

type Environment = Io['environment'];

/** Rejects with EtcdctlExit when the DNS has no answer. */
export async function readEndpoints(parsed: Parsed, io: Io): Promise<readonly string[]> {
  const domain = setting(parsed, io.environment, 'discovery-srv');
  if (domain !== undefined) {
    return discover(domain, io.resolveSrv).catch((error: unknown) => {
      throw exit(errorMessage(error));
    });
  }
  const sources = ['endpoints', 'endpoint', 'peers'];
  // What Corral has set yields to each of these flags, not only to --endpoints.
  if (isMarked('ETCDCTL_ENDPOINTS', io.environment)) {
    const flagged = sources.map((name) => setting(parsed, {}, name)).find(Boolean);
    if (flagged !== undefined) return readEndpointList(flagged);
  }
  const given = sources.map((name) => setting(parsed, io.environment, name));
  const text = given.find((one) => one !== undefined) ?? defaultEndpoints;
  return readEndpointList(text);
}

/** Whom to trust, and the pair to show. Throws EtcdctlExit with what Go says of a bad file. */
export function readTls(parsed: Parsed, environment: Environment): ClientTls {
  const file = (name: string): string | undefined => setting(parsed, environment, `${name}-file`);
  const files = { certFile: file('cert'), keyFile: file('key'), caFile: file('ca') };
  try {
    return readClientTls(files, environment);
  } catch (error) {
    throw exit(errorMessage(error));
  }
}

/** A flag before its variable; an empty one is none. */
function setting({ global }: Parsed, environment: Environment, name: string): string | undefined {
  const variable = `ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`;
  return [global.get(name)?.[0], environment[variable]].find(
    (one) => one !== undefined && one !== '',
  );
}

function exit(text: string): EtcdctlExit {
  return new EtcdctlExit(1, `${text}\n`);
}
