// Builds the connection settings of a v3 command (endpoints, TLS and credentials) from flags and
// environment variables.
import { errorMessage, readLazyClientTls, redirectEndpoints } from '@corral/kit';
import type { Redirection } from '@corral/kit';
import { discoverEndpoints, splitUserPassword } from '../../command-line/connection.js';
import type { EtcdClientOptions } from '../../sender.js';
import { ExitError, badArguments } from './exit-error.js';
import type { Io } from '../../command-line/io.js';
import type { Flags } from './flags.js';

/** An endpoint's URL and its `name`. The name is the endpoint as the user wrote it, and is used in output. */
export type Endpoint = { readonly name: string; readonly url: string };

type ClientSettings = Omit<EtcdClientOptions, 'endpoints'>;

export async function readConnection(
  flags: Flags,
  io: Io,
): Promise<{ readonly endpoints: readonly Endpoint[]; readonly connection: ClientSettings }> {
  const requested = await resolveEndpoints(flags, io);
  const requestedUrls = requested.map(({ url }) => url);
  const redirection = redirectEndpoints(requestedUrls, io.environment, (text) =>
    io.stderr(`Warning: ${text}\n`),
  );
  const isUnchanged = redirection.endpoints.join() === requestedUrls.join();
  return {
    endpoints: isUnchanged ? requested : redirection.endpoints.map((url) => ({ name: url, url })),
    connection: await readConnectionOptions(flags, io, redirection),
  };
}

async function resolveEndpoints(flags: Flags, io: Io): Promise<readonly Endpoint[]> {
  const domain = flags.text('discovery-srv');
  if (domain !== '') {
    const urls = await discoverEndpoints(
      domain,
      io.resolveSrv,
      flags.text('discovery-srv-name'),
    ).catch((error: unknown) => {
      throw new ExitError('error', errorMessage(error));
    });
    const isAllowed = (url: string): boolean =>
      url.startsWith('https:') || flags.bool('insecure-discovery');
    return urls.filter(isAllowed).map((url) => ({ name: url, url }));
  }
  const names = flags.text('endpoints').split(',');
  const endpoints = names.map((name) => name.trim()).flatMap((name) => parseEndpoint(name, flags));
  if (endpoints.length === 0) throw badArguments('no endpoint is specified');
  return endpoints;
}

export function parseEndpoint(name: string, flags: Flags): readonly Endpoint[] {
  if (name === '') return [];
  const usesTls =
    !flags.bool('insecure-transport') ||
    ['cert', 'key', 'cacert'].some((flag) => flags.text(flag) !== '');
  const scheme = usesTls ? 'https' : 'http';
  return [{ name, url: name.includes('://') ? name : `${scheme}://${name}` }];
}

async function readConnectionOptions(
  flags: Flags,
  io: Io,
  { dialMap, ignoresTlsFiles }: Redirection,
): Promise<ClientSettings> {
  const options = {
    timeoutMs: flags.duration('command-timeout'),
    dialTimeoutMs: flags.duration('dial-timeout'),
    dialMap,
    takesAnyCertificate: flags.bool('insecure-skip-tls-verify'),
    ...(ignoresTlsFiles
      ? {}
      : readTlsOptions(
          io,
          (name) => flags.text(name),
          (name) => flags.isGiven(name),
        )),
    ...(await readCredentials(flags, io)),
  };
  if (!flags.bool('debug')) return options;
  const onRequest: ClientSettings['onRequest'] = (endpoint, { path, body = '' }) => {
    // Do not log the body of an auth request, because it may contain a password.
    const loggedBody = path.includes('/auth/') ? '...' : body;
    io.stderr(`POST ${endpoint}${path} ${loggedBody}\n`);
  };
  return { ...options, onRequest };
}

/** `flagValue` returns the value of the `cacert`, `cert` or `key` flag. */
export function readTlsOptions(
  io: Io,
  flagValue: (name: string) => string,
  isGiven: (name: string) => boolean,
): Pick<ClientSettings, 'ca' | 'cert' | 'key' | 'ciphers'> {
  const file = (name: string): string | undefined => {
    const path = flagValue(name);
    if (path !== '') return path;
    if (isGiven(name)) throw badArguments(`empty string is passed to --${name} option`);
    return undefined;
  };
  const files = { certFile: file('cert'), keyFile: file('key'), caFile: file('cacert') };
  try {
    return readLazyClientTls(files, io.environment);
  } catch (error) {
    throw badArguments(errorMessage(error));
  }
}

async function readCredentials(
  flags: Flags,
  io: Io,
): Promise<Pick<ClientSettings, 'username' | 'password'>> {
  const [userSpec, password] = [flags.text('user'), flags.text('password')];
  if (userSpec === '') return {};
  if (password !== '') return { username: userSpec, password };
  const { user, password: inlinePassword } = splitUserPassword(userSpec);
  return { username: user, password: inlinePassword ?? (await io.readPassword('Password: ')) };
}
