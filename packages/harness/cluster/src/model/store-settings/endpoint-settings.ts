// Finds the etcd endpoints that a cloud-config gives to Corral's agents and command-line tools, so that
// warnings can name the line. The search is textual and misses addresses that are computed at boot. The
// redirection of outside addresses (see outside-etcd.ts) does not depend on this search. Does no I/O.
import { planCloudConfig } from '@corral/cloudinit';
import { parseEndpointList } from '@corral/etcd-client';
import { getUserData } from '../plan/cloud-config.js';
import type { NodePlan } from '../plan/cluster-plan.js';

type EndpointSetting = {
  readonly program: string;
  /** The option, variable or flag, as the user wrote it. */
  readonly name: string;
  readonly urls: readonly string[];
  /** Returns the "FILE:LINE" at which the setting names `address`. Each call scans the whole file. */
  locate(address: string): string;
};

type Source = {
  readonly program: string;
  /** Captures the setting's name and its value. */
  readonly pattern: RegExp;
  /** What the line must also contain, if the name alone is ambiguous. */
  readonly context?: RegExp;
  /** The section under `coreos` from which coreos-cloudinit generates the variable, and its option. */
  readonly section?: readonly [section: string, option: string];
};

/** A list of URLs, which may be quoted, or in brackets as in fleet.conf. */
const valuePattern = String.raw`(\["[^\]]{0,4000}\]|["']?(?:, +|[^\s"';])+)`;
const variable = (names: string): RegExp =>
  new RegExp(String.raw`\b(${names})=${valuePattern}`, 'g');
const flag = (names: string): RegExp =>
  new RegExp(String.raw`(?<![\w-])(--?(?:${names}))(?:=|\s+)${valuePattern}`, 'g');

/**
 * Matches the signs that fleetctl connects to etcd: one of etcd's ports, or the etcd driver. Otherwise its
 * endpoint is a fleetd.
 */
const fleetctlUsesEtcd = String.raw`(?::(?:2379|4001)\b|driver[= ]etcd)`;

/**
 * A quick filter that matches any text that `sources` can match. It avoids splitting large files that set no
 * endpoint.
 */
const candidatePattern = /endpoint|etcd_servers|etcdctl/i;

const sources: readonly Source[] = [
  {
    program: 'fleetd',
    pattern: variable('FLEET_ETCD_SERVERS'),
    section: ['fleet', 'etcd_servers'],
  },
  {
    program: 'fleetd',
    pattern: new RegExp(String.raw`^(etcd_servers)\s*=\s*${valuePattern}`, 'g'),
  },
  {
    program: 'flanneld',
    pattern: variable('FLANNELD_ETCD_ENDPOINTS'),
    section: ['flannel', 'etcd_endpoints'],
  },
  { program: 'flanneld', pattern: flag('etcd-endpoints'), context: /\bflanneld\b|FLANNEL_OPTS/ },
  {
    program: 'locksmithd',
    pattern: variable('LOCKSMITHD_ENDPOINT'),
    section: ['locksmith', 'endpoint'],
  },
  { program: 'locksmithd', pattern: flag('endpoint'), context: /\blocksmithd\s/ },
  { program: 'locksmithctl', pattern: variable('LOCKSMITHCTL_ENDPOINT') },
  { program: 'locksmithctl', pattern: flag('endpoint'), context: /\blocksmithctl\s/ },
  { program: 'etcdctl', pattern: variable('ETCDCTL_ENDPOINTS?|ETCDCTL_PEERS') },
  { program: 'etcdctl', pattern: flag('endpoints?|peers|C'), context: /\betcdctl\s/ },
  {
    program: 'fleetctl',
    pattern: variable('FLEETCTL_ENDPOINT'),
    context: new RegExp(fleetctlUsesEtcd),
  },
  {
    program: 'fleetctl',
    pattern: flag('endpoint'),
    context: new RegExp(String.raw`^(?=.*\bfleetctl\s)(?=.*${fleetctlUsesEtcd})`),
  },
];

/**
 * Returns the settings that name an etcd endpoint. Searches every file that the cloud-config writes, including
 * units and encoded files.
 */
export function findEndpointSettings(node: NodePlan): readonly EndpointSetting[] {
  const data = getUserData(node);
  if (data.kind !== 'cloud-config') return [];
  const { config } = data;
  const files = planCloudConfig(config, {}, { onFailure: () => undefined }).flatMap((step) =>
    step.kind === 'file' ? [{ start: step.line ?? 1, text: String(step.bytes) }] : [],
  );
  files.sort((a, b) => a.start - b.start);
  const variables = collectVariables(files.map(({ text }) => text));
  const candidates = files.filter(({ text }) => candidatePattern.test(text));
  return candidates.flatMap(({ start, text }) =>
    splitCommands(text)
      .flatMap(matchSources)
      .map(({ source: { program, section }, name, value }) => {
        const isGenerated =
          section !== undefined && config.lines.get(`coreos.${section[0]}`) === start;
        const key = isGenerated ? section[1] : name;
        return {
          program,
          name: isGenerated ? section.join('.') : name,
          urls: parseUrls(value, variables),
          locate: (address: string) => locate(node, start, key, address),
        };
      }),
  );
}

/** Whether a line of a unit file sets an endpoint of one of Corral's programs. */
export function setsEndpoint(line: string): boolean {
  return matchSources(line).length > 0;
}

/**
 * Splits a file into single commands, so that each flag can be attributed to one program. Joins continued
 * lines, drops comments, and splits at shell operators and command substitutions.
 */
function splitCommands(text: string): readonly string[] {
  return text
    .replaceAll('\\\n', ' ')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => !/^[#;]/.test(line))
    .flatMap((line) => line.split(/&&|[;|()`]/));
}

function collectVariables(texts: readonly string[]): ReadonlyMap<string, string> {
  const pattern = variable(String.raw`[A-Z_][A-Z\d_]*`);
  const matches = texts.flatMap((text) => [
    ...text.replace(/^[ \t]*[#;].*/gm, '').matchAll(pattern),
  ]);
  return new Map(matches.map(([, name = '', value = '']) => [name, value]));
}

function matchSources(
  command: string,
): readonly { readonly source: Source; readonly name: string; readonly value: string }[] {
  return sources
    .filter(({ context }) => context?.test(command) ?? true)
    .flatMap((source) =>
      [...command.matchAll(source.pattern)].map(([, name = '', value = '']) => ({
        source,
        name,
        value,
      })),
    );
}

/**
 * Returns the URLs in a setting's value, after expanding `variables`. Omits URLs that still contain a systemd
 * specifier, a command substitution or a variable.
 */
function parseUrls(value: string, variables: ReadonlyMap<string, string>): readonly string[] {
  const expanded = value.replace(
    /\$+\{?(\w+)\}?/g,
    (match, name: string) => variables.get(name) ?? match,
  );
  const list = expanded.replace(/^\[(".*)\]$/, '$1').replace(/\\?["']|\\$/g, '');
  return parseEndpointList(list).filter((url) => !/[$%{][^@]*$/.test(url));
}

/**
 * Returns the "FILE:LINE" of a setting in the cloud-config. `start` is the first line of the entry that
 * contains the setting. That line is returned if the entry's content is encoded.
 */
function locate({ cloudConfig }: NodePlan, start: number, key: string, address: string): string {
  const normalize = (text: string): string => text.toLowerCase().replaceAll('-', '_');
  const lines = normalize(cloudConfig.text)
    .split('\n')
    .slice(start - 1)
    .map((line) => (/^\s*[#;]/.test(line) ? '' : line));
  const hasKey = (line: string): boolean => line.includes(normalize(key));
  const offset = [
    lines.findIndex((line) => hasKey(line) && line.includes(normalize(address))),
    lines.findIndex(hasKey),
  ].find((index) => index >= 0);
  return `${cloudConfig.file}:${start + (offset ?? 0)}`;
}
