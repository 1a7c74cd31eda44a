// The command line of discovery-service. As in the original discovery.etcd.io, flags can also be
// set through DISC_* variables.
import { parseArgs } from 'node:util';
import {
  parseArgsErrorMessage,
  errorMessage,
  legacyCipherOptions,
  checkKeyPair,
  parseGoBoolean,
  readPemFile,
  unbracketHost,
} from '@corral/kit';
import { DiscoveryServiceError } from './errors.js';
import { isToken } from './tokens.js';

type ListenAddress = { readonly host: string; readonly port: number };

type TlsConfig = { readonly cert: string; readonly key: string; readonly ciphers?: string };

type Environment = Readonly<Record<string, string | undefined>>;

type Flag = {
  readonly name: string;
  readonly short?: string;
  /** The placeholder for the value in the help. A flag without one is a switch. */
  readonly value?: string;
  readonly help: string;
} & (
  | { readonly parse: (text: string | undefined, flag: string) => unknown }
  // A repeatable flag. Its variable is a comma-separated list.
  | { readonly parseList: (texts: readonly string[], flag: string) => unknown }
);

/** Each row defines a flag, its DISC_ variable, its help, and the field of `ServiceConfig`. */
const flags = {
  listen: {
    name: 'addr',
    short: 'a',
    value: 'HOST:PORT',
    help: 'address to listen on (DISC_ADDR, default :8087)',
    parse: (text, flag) => readListenAddress(flag, text ?? ':8087'),
  },
  /** The client URL of an etcd. Without it, an embedded store runs in `dataDir`. */
  etcd: {
    name: 'etcd',
    short: 'e',
    value: 'URL',
    help: 'etcd in which tokens are stored (DISC_ETCD, default: a built-in store)',
    parse: (text) => readUrl('--etcd', text),
  },
  /** The base of the URLs that /new returns. Defaults to the origin that the client requested. */
  host: {
    name: 'host',
    short: 'h',
    value: 'URL',
    help: 'base of the URLs that /new returns (DISC_HOST, default: as the client requested)',
    parse: (text) => readUrl('--host', text),
  },
  dataDir: {
    name: 'data-dir',
    value: 'DIR',
    help: 'data directory of the built-in store (DISC_DATA_DIR, default discovery.data)',
    parse: (text) => text ?? 'discovery.data',
  },
  tokens: {
    name: 'token',
    value: 'NAME=SIZE',
    help: 'create a token with this name and cluster size; repeatable',
    parseList: (texts) => texts,
  },
  strict: {
    name: 'strict-compat',
    help: 'behave like the original service: only 32-digit tokens, no extra validation',
    parse: readSwitch,
  },
  certFile: {
    name: 'cert-file',
    value: 'FILE',
    help: 'TLS certificate; requires --key-file',
    parse: (text) => text,
  },
  keyFile: {
    name: 'key-file',
    value: 'FILE',
    help: 'TLS key; requires --cert-file',
    parse: (text) => text,
  },
  /** A second address, without TLS. */
  plain: {
    name: 'plain-addr',
    value: 'HOST:PORT',
    help: 'additional address to listen on without TLS',
    parse: (text, flag) => (text === undefined ? undefined : readListenAddress(flag, text)),
  },
} satisfies Readonly<Record<string, Flag>>;

type FlagValue<Row> = Row extends
  | { parse: (...args: never[]) => infer Value }
  | { parseList: (...args: never[]) => infer Value }
  ? Value
  : never;

type FlagValues = { readonly [Field in keyof typeof flags]: FlagValue<(typeof flags)[Field]> };

export type ServiceConfig = Omit<FlagValues, 'tokens' | 'certFile' | 'keyFile'> & {
  readonly tokens: readonly { readonly name: string; readonly size: number }[];
  readonly tls: TlsConfig | undefined;
};

/** The configuration that an embedding program passes. A new flag is optional here. */
export type ServiceOptions = Partial<ServiceConfig> &
  Pick<ServiceConfig, 'listen' | 'dataDir' | 'tokens' | 'strict'>;

export const flagList: readonly Flag[] = Object.values(flags);

export const helpText = `usage: discovery-service [flags]

${[...flagList, { name: 'help', help: 'show this help' }].map(formatHelpLine).join('')}`;

/**
 * Parses the flags and environment variables. Returns undefined for --help. Throws
 * `DiscoveryServiceError` with E_DISCOVERY_FLAGS for invalid ones. Only `loadKeyPair` reads files.
 */
export function readServiceConfig(
  args: readonly string[],
  environment: Environment,
  loadKeyPair: (certFile: string, keyFile: string) => TlsConfig | undefined = readKeyPair,
): ServiceConfig | undefined {
  const values = parseFlags(args);
  if (values['help'] !== undefined) return undefined;
  const { tokens, certFile, keyFile, ...config } = Object.fromEntries(
    Object.entries<Flag>(flags).map(([field, flag]) => [
      field,
      readFlag(flag, values[flag.name]?.map(String), environment),
    ]),
  ) as FlagValues;
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw flagsError('--cert-file and --key-file must be used together');
  }
  if (config.plain !== undefined && certFile === undefined) {
    throw flagsError('--plain-addr requires TLS on --addr: set --cert-file and --key-file');
  }
  return {
    ...config,
    tokens: tokens.map((text) => readToken(text, config.strict)),
    tls:
      certFile === undefined || keyFile === undefined ? undefined : loadKeyPair(certFile, keyFile),
  };
}

function formatHelpLine({ name, short, value, help }: Pick<Flag, keyof Flag>): string {
  const syntax = `--${name}${short ? `, -${short}` : ''}${value ? ` ${value}` : ''}`;
  return `  ${syntax.padEnd(22)}  ${help}\n`;
}

function parseFlags(
  args: readonly string[],
): Readonly<Record<string, readonly unknown[] | undefined>> {
  const options = Object.fromEntries(
    flagList.map(({ name, short, value }) => {
      const type = value === undefined ? 'boolean' : 'string';
      return [name, { type, multiple: true, ...(short ? { short } : {}) }] as const;
    }),
  );
  try {
    return parseArgs({
      args: [...args],
      options: { ...options, help: { type: 'boolean', multiple: true } },
    }).values;
  } catch (error) {
    throw flagsError(parseArgsErrorMessage(error));
  }
}

function readFlag(
  flag: Flag,
  texts: readonly string[] | undefined,
  environment: Environment,
): unknown {
  const variable = environment[`DISC_${flag.name.toUpperCase().replaceAll('-', '_')}`];
  return 'parse' in flag
    ? flag.parse(texts?.at(-1) ?? variable, `--${flag.name}`)
    : flag.parseList(texts ?? (variable ? variable.split(',') : []), `--${flag.name}`);
}

function readSwitch(text: string | undefined, flag: string): boolean {
  const value = parseGoBoolean(text || 'false');
  if (value === undefined) throw flagsError(`${flag} ${text} is not true or false`);
  return value;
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
