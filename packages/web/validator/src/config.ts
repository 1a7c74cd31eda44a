// Parses the command line of the validator in a container. The container has its own network, so
// the server listens on all interfaces by default, and `docker run -p` controls who can reach it.
import { parseArgs } from 'node:util';
import { ClusterError, parseArgsErrorMessage } from '@corral/kit';
import { defaultPort } from './server.js';
import type { ValidatorOptions } from './server.js';

export const helpText = `usage: cloud-config-validator [flags]

  --host ADDRESS      address to listen on (default 0.0.0.0)
  --port N            port to listen on (default ${defaultPort})
  --allow-host NAME   host name that clients may use in addition to localhost and
                      IP addresses (repeatable)
  --help
`;

/**
 * Parses the command line into server options. Returns undefined for --help. Throws a ClusterError
 * (E_USAGE) for invalid arguments.
 */
export function readConfig(args: readonly string[]): ValidatorOptions | undefined {
  const values = parseFlags(args);
  if (values.help === true) return undefined;
  return {
    host: values.host ?? '0.0.0.0',
    port: readPort(values.port ?? String(defaultPort)),
    names: values['allow-host'] ?? [],
  };
}

/** Throws a ClusterError (E_USAGE) if `text` is not a valid port. */
export function readPort(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new ClusterError('E_USAGE', `--port ${text} is not a valid port: use a number up to 65535`);
}

function parseFlags(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      options: {
        host: { type: 'string' },
        port: { type: 'string' },
        'allow-host': { type: 'string', multiple: true },
        help: { type: 'boolean' },
      },
    }).values;
  } catch (error) {
    throw new ClusterError('E_USAGE', parseArgsErrorMessage(error), { cause: error });
  }
}
