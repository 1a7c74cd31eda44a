// Resolves the connection settings of the v2 etcdctl: the endpoints (from flags, environment
// variables or SRV records) and the TLS files. Precedence and messages match the original (etcdctl
// 2.3, command/util.go and client/srv.go).
import { errorMessage, isSetByCorral, readLazyClientTls } from '@corral/kit';
import type { LazyClientTls } from '@corral/kit';
import { discoverEndpoints } from '../command-line/connection.js';
import type { Io } from '../command-line/io.js';
import { defaultEndpoints, parseEndpointList } from '../endpoints.js';
import type { ParsedCommandLine } from './flags.js';
import { EtcdctlExitError } from './context.js';

type Environment = Io['environment'];

/** Rejects with `EtcdctlExitError` if the SRV lookup fails. */
export async function readEndpoints(parsed: ParsedCommandLine, io: Io): Promise<readonly string[]> {
  const domain = readSetting(parsed, io.environment, 'discovery-srv');
  if (domain !== undefined) {
    return discoverEndpoints(domain, io.resolveSrv).catch((error: unknown) => {
      throw exitError(errorMessage(error));
    });
  }
  const sources = ['endpoints', 'endpoint', 'peers'];
  // If Corral set ETCDCTL_ENDPOINTS, let --endpoint and --peers override it too. Normally, only
  // --endpoints does.
  if (isSetByCorral('ETCDCTL_ENDPOINTS', io.environment)) {
    const flagValue = sources.map((name) => readSetting(parsed, {}, name)).find(Boolean);
    if (flagValue !== undefined) return parseEndpointList(flagValue);
  }
  const values = sources.map((name) => readSetting(parsed, io.environment, name));
  const text = values.find((value) => value !== undefined) ?? defaultEndpoints;
  return parseEndpointList(text);
}

/** Reads the CA bundle and the client's key pair. Throws `EtcdctlExitError` with Go's message for a bad file. */
export function readTls(parsed: ParsedCommandLine, environment: Environment): LazyClientTls {
  const file = (name: string): string | undefined =>
    readSetting(parsed, environment, `${name}-file`);
  const files = { certFile: file('cert'), keyFile: file('key'), caFile: file('ca') };
  try {
    return readLazyClientTls(files, environment);
  } catch (error) {
    throw exitError(errorMessage(error));
  }
}

/** Returns the value of a global flag, or else of its environment variable. Empty values count as unset. */
function readSetting(
  { global }: ParsedCommandLine,
  environment: Environment,
  name: string,
): string | undefined {
  const variable = `ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`;
  return [global.get(name)?.[0], environment[variable]].find(
    (value) => value !== undefined && value !== '',
  );
}

function exitError(text: string): EtcdctlExitError {
  return new EtcdctlExitError(1, `${text}\n`);
}
