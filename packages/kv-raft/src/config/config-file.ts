// Reads the YAML file given by `--config-file`. Its keys are flag names, except that TLS settings
// go in one section for clients and one for peers. As in etcd, each value must have the right type,
// so a string that looks like a number needs quotes. (etcd 3.6, etcd.conf.yml.sample,
// embed/config.go)
import { nearestName } from '@corral/kit';
import { parseDocument } from 'yaml';
import { Refused } from '@corral/server-kit';
import type { ConfigFile, FlagValue, Flag, ProgramSpec } from '@corral/server-kit';

/** Maps each `section.key` to the flag that it sets. */
const flagsBySectionKey: ReadonlyMap<string, string> = new Map([
  ...(['', 'peer-'] as const).flatMap((prefix) => {
    const section = prefix === '' ? 'client-transport-security' : 'peer-transport-security';
    const names = ['cert-file', 'key-file', 'client-cert-auth', 'trusted-ca-file'];
    return [
      ...names.map((name) => [`${section}.${name}`, prefix + name] as const),
      [`${section}.client-cert-file`, `${prefix}client-cert-file`] as const,
      [`${section}.client-key-file`, `${prefix}client-key-file`] as const,
      [`${section}.auto-tls`, `${prefix}auto-tls`] as const,
      [`${section}.allowed-hostname`, `${prefix || 'client-'}cert-allowed-hostname`] as const,
    ];
  }),
  ['peer-transport-security.allowed-cn', 'peer-cert-allowed-cn'],
  ['peer-transport-security.skip-client-san-verification', 'peer-skip-client-san-verification'],
  ['socket-options.reuse-port', 'socket-reuse-port'],
  ['socket-options.reuse-address', 'socket-reuse-address'],
  ['discovery-config.token', 'discovery-token'],
]);
const sectionKeysByFlag = new Map([...flagsBySectionKey].map(([key, flag]) => [flag, key]));
const flagAliases = new Map([
  ...flagsBySectionKey,
  ['experimental-snapshot-catch-up-entries', 'experimental-snapshot-catchup-entries'],
]);

/**
 * The maximum number of "Did you mean" hints. Finding a similar name is slow, and a file with more
 * unknown settings than this is not an etcd config anyway.
 */
const hintsMax = 100;

/** Flags that are YAML lists in the file and comma-separated on the command line. */
const listFlagPattern = /^(cipher-suites|log-outputs|.*-cert-allowed-(hostname|cn))$/;

/**
 * Parses the file as etcd's parser does, as YAML 1.1 without time types. So `yes` is true, the last
 * duplicate key wins, a CR ends a line, and only the first document is read.
 */
export function parseConfigText(text: string): unknown {
  const document = parseDocument(text.replace(/\r\n?/g, '\n'), {
    schema: 'yaml-1.1',
    uniqueKeys: false,
    customTags: (tags) =>
      tags.filter(
        (tag) => typeof tag === 'string' || !(tag.format === 'TIME' || /timestamp$/.test(tag.tag)),
      ),
  });
  const error = document.errors.find(({ code }) => code !== 'MULTIPLE_DOCS');
  if (error !== undefined) throw error;
  return document.toJS();
}

/**
 * Converts the file's parsed YAML to flag values. `content` is null if the file is empty or has
 * only comments. Throws `Refused`.
 */
export function readConfigFile(program: ProgramSpec, path: string, content: unknown): ConfigFile {
  if (typeof content !== 'object' || Array.isArray(content)) {
    throw new Refused(1, `${path} is not a YAML mapping: write one NAME: VALUE per line`);
  }
  const values = new Map<string, FlagValue>();
  const warnings: string[] = [];
  const flags = new Map(
    program.flags.flatMap((flag) =>
      [flag.name, flag.formerly ?? flag.name].map((name) => [name, flag]),
    ),
  );
  const knownKeys = [...flags.keys(), ...flagAliases.keys()];
  const applySetting = (key: string, value: unknown): void => {
    const name = flagAliases.get(key) ?? key;
    const flag = flags.get(name);
    const sectionKey = sectionKeysByFlag.get(key);
    if (flag === undefined || sectionKey !== undefined) {
      const suggestion =
        sectionKey ?? (warnings.length < hintsMax ? nearestName(key, knownKeys) : undefined);
      const hint = suggestion === undefined ? '' : `. Did you mean ${suggestion}?`;
      warnings.push(`${path} has an unknown setting: ${key}${hint}`);
      return;
    }
    // A key without a value keeps the default.
    if (value === null) return;
    const text = toFlagValue(flag, value);
    if (text === undefined)
      throw new Refused(1, `${path}: ${key} must be ${describeExpectedType(flag)}`);
    if (text !== '') values.set(name, { value: text, where: `${key} in ${path}` });
  };
  for (const [key, value] of objectEntries(content)) {
    const isSection = knownKeys.some((name) => name.startsWith(`${key}.`));
    if (!isSection) applySetting(key, value);
    else
      for (const [name, sectionValue] of objectEntries(value))
        applySetting(`${key}.${name}`, sectionValue);
  }
  return { path, values, warnings };
}

/**
 * Formats a YAML value as it would appear on the command line. Returns undefined if the value has
 * the wrong type.
 */
function toFlagValue({ name, kind }: Flag, value: unknown): string | undefined {
  if (listFlagPattern.test(name)) {
    const isList = Array.isArray(value) && value.every((item) => typeof item === 'string');
    return isList ? value.join(',') : undefined;
  }
  switch (kind) {
    case 'number':
    case 'integer':
      return Number.isInteger(value) ? String(value) : undefined;
    case 'duration':
      return Number.isInteger(value) ? `${String(value)}ns` : undefined;
    case 'boolean':
      return typeof value === 'boolean' ? String(value) : undefined;
    case 'text':
    case 'choice':
    case 'urls':
    case 'features':
      return typeof value === 'string' ? value : undefined;
  }
}

function describeExpectedType({ name, kind }: Flag): string {
  if (listFlagPattern.test(name)) return 'a list: [ONE, TWO]';
  switch (kind) {
    case 'number':
    case 'integer':
      return 'an integer, without quotes';
    case 'duration':
      return 'a number of nanoseconds, such as 10000000000 for 10s';
    case 'boolean':
      return 'true or false, without quotes';
    case 'text':
    case 'choice':
    case 'urls':
    case 'features':
      return 'a string: put it in quotes';
  }
}

function objectEntries(value: unknown): readonly (readonly [string, unknown])[] {
  return typeof value === 'object' && value !== null ? Object.entries(value) : [];
}
