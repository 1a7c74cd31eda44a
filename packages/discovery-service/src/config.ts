// The command line of discovery-service. As in the original discovery.etcd.io, flags can also be
// set through DISC_* variables.
import { parseArgs } from 'node:util';
import {
  parseArgsErrorMessage,
  errorMessage,
  legacyCipherOptions,
  checkKeyPair,
  readPemFile,
  unbracketHost,
} from '@corral/kit';
import { DiscoveryServiceError } from './backing-store.js';
import { isToken } from './tokens.js';

export type ListenAddress = { readonly host: string; readonly port: number };

type TlsConfig = { readonly cert: string; readonly key: string; readonly ciphers?: string };

export type ServiceConfig = {
  readonly listen: ListenAddress;
  /** A second address, without TLS. */
  readonly plain: ListenAddress | undefined;
  readonly etcd: string | undefined;
  readonly host: string | undefined;
  readonly dataDir: string;
  readonly tokens: readonly { readonly name: string; readonly size: number }[];
  readonly strict: boolean;
  readonly tls: TlsConfig | undefined;
};

export const helpText = `usage: discovery-service [flags]

  --addr, -a HOST:PORT    address to listen on (DISC_ADDR, default :8087)
  --etcd, -e URL          etcd in which tokens are stored (DISC_ETCD, default: a built-in store)
  --host, -h URL          base of the URLs that /new returns (DISC_HOST, default: as the client requested)
  --data-dir DIR          data directory of the built-in store (DISC_DATA_DIR, default discovery.data)
  --token NAME=SIZE       create a token with this name and cluster size; repeatable
  --strict-compat         behave like the original service: only 32-digit tokens, no extra validation
  --cert-file FILE        TLS certificate; requires --key-file
  --key-file FILE         TLS key; requires --cert-file
  --plain-addr HOST:PORT  additional address to listen on without TLS
  --help                  show this help
`;

/**
 * Parses the flags and environment variables. Returns undefined for --help. Throws
 * `DiscoveryServiceError` with E_DISCOVERY_FLAGS for invalid ones.
 */
export function readServiceConfig(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): ServiceConfig | undefined {
  const values = parseFlags(args);
  if (values.help === true) return undefined;
  const addr = values.addr ?? environment['DISC_ADDR'] ?? ':8087';
  const { 'cert-file': certFile, 'key-file': keyFile } = values;
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw flagsError('--cert-file and --key-file must be used together');
  }
  const { 'plain-addr': plainAddr } = values;
  if (plainAddr !== undefined && certFile === undefined) {
    throw flagsError('--plain-addr requires TLS on --addr: set --cert-file and --key-file');
  }
  const strict = values['strict-compat'] === true;
  return {
    listen: readListenAddress('--addr', addr),
    plain: plainAddr === undefined ? undefined : readListenAddress('--plain-addr', plainAddr),
    etcd: readUrl('--etcd', values.etcd ?? environment['DISC_ETCD']),
    host: readUrl('--host', values.host ?? environment['DISC_HOST']),
    dataDir: values['data-dir'] ?? environment['DISC_DATA_DIR'] ?? 'discovery.data',
    tokens: (values.token ?? []).map((text) => readToken(text, strict)),
    strict,
    tls:
      certFile === undefined || keyFile === undefined ? undefined : readKeyPair(certFile, keyFile),
  };
}

function parseFlags(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      options: {
        addr: { type: 'string', short: 'a' },
        etcd: { type: 'string', short: 'e' },
        host: { type: 'string', short: 'h' },
        'data-dir': { type: 'string' },
        token: { type: 'string', multiple: true },
        'strict-compat': { type: 'boolean' },
        'cert-file': { type: 'string' },
        'key-file': { type: 'string' },
        'plain-addr': { type: 'string' },
        help: { type: 'boolean' },
      },
    }).values;
  } catch (error) {
    throw flagsError(parseArgsErrorMessage(error));
  }
}

function readListenAddress(flag: string, text: string): ListenAddress {
  const match = /^(.*):(\d{1,5})$/.exec(text);
  if (match === null || Number(match[2]) > 65_535)
    throw flagsError(`${flag} ${text} is not HOST:PORT`);
  const host = match[1] === '' ? '0.0.0.0' : (match[1] ?? '');
  return { host: unbracketHost(host), port: Number(match[2]) };
}

function readToken(text: string, strict: boolean): { name: string; size: number } {
  const match = /^(.+)=(\d+)$/.exec(text);
  const name = match?.[1] ?? '';
  const size = Number(match?.[2] ?? 0);
  if (match === null || !isToken(name, strict) || size < 1) {
    throw flagsError(
      `--token ${text} is not NAME=SIZE (NAME may contain A-Z a-z 0-9 _ - and cannot be ` +
        'new, health or metrics; SIZE must be above 0)',
    );
  }
  return { name, size };
}

/**
 * Validates a URL flag as discovery.etcd.io does: http or https, no query or fragment, and no path
 * for `--etcd`.
 */
function readUrl(flag: '--etcd' | '--host', text: string | undefined): string | undefined {
  if (text === undefined || text === '') return undefined;
  let url: URL;
  try {
    url = new URL(text);
  } catch {
    throw flagsError(`${flag}: Invalid url given: ${text}`);
  }
  const problem =
    url.protocol !== 'http:' && url.protocol !== 'https:'
      ? `Invalid url given: ${text} is neither http nor https`
      : url.search !== ''
        ? `Expected url without query (${url.search})`
        : url.hash !== ''
          ? `Expected url without fragment (${url.hash})`
          : flag === '--etcd' && url.pathname !== '/'
            ? `Expected url without path (${url.pathname})`
            : undefined;
  if (problem !== undefined) throw flagsError(`${flag}: ${problem}`);
  return text;
}

function readKeyPair(certFile: string, keyFile: string): TlsConfig {
  const [cert, key] = [readFile(certFile), readFile(keyFile)];
  const problem = checkKeyPair(cert, key);
  if (problem === undefined) return { cert, key, ...legacyCipherOptions([cert]) };
  throw flagsError(`cannot serve TLS with ${certFile} and ${keyFile}: ${problem}`);
}

function readFile(path: string): string {
  try {
    return readPemFile(path);
  } catch (error) {
    throw flagsError(`cannot read ${path}: ${errorMessage(error)}`);
  }
}

function flagsError(message: string): DiscoveryServiceError {
  return new DiscoveryServiceError('E_DISCOVERY_FLAGS', `${message}. See discovery-service --help`);
}
