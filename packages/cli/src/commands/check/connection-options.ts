// Reads the connection settings for an external cluster from the flags and from etcdctl's
// environment variables.
import { parseEndpoints } from '@corral/check/check';
import type { ExternalClusterOptions } from '@corral/check/check';
import { ClusterError, CodedError, readClientTls } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { UsageError } from '../../render/error.js';
import type { CheckFlags } from './target.js';

/**
 * Returns the endpoints, key prefix, TLS settings and credentials for an external cluster. Prompts for the
 * password if a user is given without one. Throws UsageError and ClusterError.
 */
export async function readConnectionOptions(
  flags: CheckFlags,
  context: Context,
): Promise<Omit<ExternalClusterOptions, 'api'>> {
  const { environment } = context;
  // Overwrite the process title, so that the password is only briefly visible in the process list.
  if (flags.user?.includes(':') === true) context.hideWords?.();
  const etcdctlVariable = (...names: readonly string[]): string | undefined =>
    names
      .map((name) => environment[`ETCDCTL_${name}`])
      .find((value) => value !== undefined && value !== '');
  const files = {
    caFile: flags.cacert ?? etcdctlVariable('CACERT', 'CA_FILE'),
    certFile: flags.cert ?? etcdctlVariable('CERT', 'CERT_FILE'),
    keyFile: flags.key ?? etcdctlVariable('KEY', 'KEY_FILE'),
  };
  const isTls = Object.values(files).some((file) => file !== undefined);
  const endpoints = parseEndpoints(flags.endpoints ?? '', isTls);
  const user = flags.user ?? etcdctlVariable('USER', 'USERNAME');
  const tls = readTlsFiles(files, environment);
  return {
    endpoints,
    prefix: readPrefix(flags.prefix),
    ...tls,
    ...(await readCredentials(user, etcdctlVariable('PASSWORD'), context)),
  };
}

function readTlsFiles(
  files: Parameters<typeof readClientTls>[0],
  environment: Context['environment'],
): ReturnType<typeof readClientTls> {
  try {
    return readClientTls(files, environment);
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    throw new ClusterError('E_CONFIG', `cannot load the TLS certificates: ${error.message}`, {
      cause: error,
    });
  }
}

async function readCredentials(
  user: string | undefined,
  password: string | undefined,
  { ask: prompt }: Context,
): Promise<Pick<ExternalClusterOptions, 'username' | 'password'>> {
  if (user === undefined) return {};
  // As in etcdctl, the whole argument is the user name if the password is given separately.
  if (password !== undefined) return { username: user, password };
  const colon = user.indexOf(':');
  if (colon >= 0) return { username: user.slice(0, colon), password: user.slice(colon + 1) };
  if (prompt === undefined) {
    throw new UsageError(
      `--user ${user}: cannot prompt for the password without a terminal; set ETCDCTL_PASSWORD`,
    );
  }
  return { username: user, password: await prompt(`Password for ${user}: `, { isSecret: true }) };
}

function readPrefix(text: string | undefined): string | undefined {
  if (text === undefined || /^(\/[^/\s]+)+\/?$/.test(text)) return text;
  throw new UsageError(`--prefix ${text}: expected a key prefix such as /qa`);
}
