// Reads flanneld's settings from the command line and the environment (flannel 0.6 and 0.28, main.go).
import { goFlagsMessage, parseGoBoolean, parseGoFlags } from '@corral/kit';
import { FlannelError } from '../errors.js';
import { defaultPrefix } from '../default-prefix.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** The flannel version whose flags are implemented here. */
const flannelVersion = '0.6.2';

const ignoredLogFlagHelp = 'ignored: logs always go to stderr';

export const flags = {
  'etcd-endpoints': [
    'http://127.0.0.1:4001,http://127.0.0.1:2379',
    'a comma-delimited list of etcd endpoints',
  ],
  'etcd-prefix': [defaultPrefix, 'etcd prefix'],
  'etcd-keyfile': ['', 'SSL key file used to secure etcd communication'],
  'etcd-certfile': ['', 'SSL certification file used to secure etcd communication'],
  'etcd-cafile': ['', 'SSL Certificate Authority file used to secure etcd communication'],
  'etcd-username': ['', 'username for BasicAuth to etcd'],
  'etcd-password': ['', 'password for BasicAuth to etcd'],
  iface: [
    '',
    'interface to use (IP or name) for communication with other nodes; if repeated, the first one found is used',
  ],
  'iface-regex': [
    '',
    'regular expression for the interface name or IP, used if no --iface is found',
  ],
  'public-ip': ['', 'IP at which other nodes reach this node (default: the IP of the interface)'],
  'subnet-file': ['/run/flannel/subnet.env', 'file to which the subnet and its MTU are written'],
  'ip-masq': [false, 'setup IP masquerade rule for traffic destined outside of the network'],
  'iptables-forward-rules': [
    true,
    'add iptables rules that accept container traffic even if Docker drops forwarded packets',
  ],
  'iptables-resync': ['30', 'interval in seconds for checking and restoring the iptables rules'],
  'config-timeout': [
    '',
    'seconds after which to report readiness to systemd even without a usable network configuration',
  ],
  'config-patience': ['', 'alias of -config-timeout'],
  'on-change': ['', 'shell command to run when the subnet file changes'],
  'clean-exit': [false, 'remove routes, devices and iptables rules on exit'],
  logtostderr: [true, ignoredLogFlagHelp],
  alsologtostderr: [true, ignoredLogFlagHelp],
  v: ['0', 'log level; values above 0 enable debug messages'],
  version: [false, 'print version and exit'],
  help: [false, 'print this message'],
} as const satisfies Readonly<Record<string, readonly [string | boolean, string]>>;

type FlagName = keyof typeof flags;

/** Every flag's value under the flag's name. */
type FlagValues = {
  readonly [Name in FlagName]: (typeof flags)[Name][0] extends boolean ? boolean : string;
};

/** The flannel flags that this flanneld does not support, grouped by reason. */
const unsupportedFlagsByReason = {
  'a node can be in only one network': ['networks', 'subnet-dir', 'watch-networks'],
  'each flanneld connects to etcd directly': [
    'listen',
    'remote',
    'remote-keyfile',
    'remote-certfile',
    'remote-cafile',
  ],
  'leases and configuration are stored in etcd': [
    'kube-subnet-mgr',
    'kube-api-url',
    'kube-annotation-prefix',
    'kubeconfig-file',
    'net-config-path',
    'set-node-network-unavailable',
  ],
  'a lease is always renewed after 12 of its 24 hours': ['subnet-lease-renew-margin'],
  'flanneld reports its health to systemd and in its log': ['healthz-ip', 'healthz-port'],
  'networks are IPv4 only': ['public-ipv6'],
  '--iface and --iface-regex select the interface': ['iface-can-reach'],
  'there is a single log, on stderr': ['log_dir', 'stderrthreshold', 'log_backtrace_at', 'vmodule'],
} as const;

const unsupportedFlags: ReadonlyMap<string, string> = new Map(
  Object.entries(unsupportedFlagsByReason).flatMap(([reason, names]) =>
    names.map((name) => [name, reason] as const),
  ),
);

const unsupportedBooleanFlags = [
  'watch-networks',
  'kube-subnet-mgr',
  'set-node-network-unavailable',
];

export type FlanneldSettings = FlagValues & {
  readonly filterPeriodMs: number;
  /** Undefined means wait forever. */
  readonly configTimeoutSeconds: number | undefined;
  readonly isVerbose: boolean;
  /** A warning for each environment variable that has no effect. */
  readonly ignoredVariableWarnings: readonly string[];
};

type SettingsResult =
  | { readonly kind: 'run'; readonly settings: FlanneldSettings }
  | { readonly kind: 'exit'; readonly code: number; readonly stderr: string };

/**
 * Flags take precedence over FLANNELD_* variables. Throws `FlannelError` E_FLANNELD_CONFIG for
 * invalid settings.
 */
export function readSettings(args: readonly string[], environment: Environment): SettingsResult {
  const definitions = Object.entries(flags).map(
    ([name, [defaultValue]]) => [name, defaultValue] as const,
  );
  const parsed = parseGoFlags(
    args,
    new Map([
      ...definitions.map(([name, defaultValue]) => {
        return [
          name,
          { boolean: typeof defaultValue === 'boolean', repeats: name === 'iface' },
        ] as const;
      }),
      ...[...unsupportedFlags.keys()].map(
        (name) => [name, { boolean: unsupportedBooleanFlags.includes(name) }] as const,
      ),
    ]),
  );
  if (!parsed.ok) {
    if (parsed.problem.kind === 'help') return { kind: 'exit', code: 0, stderr: usage() };
    return { kind: 'exit', code: 2, stderr: `${goFlagsMessage(parsed.problem)}\n${usage()}` };
  }
  const { values, rest } = parsed.flags;
  const explicitValue = (name: string): string | undefined =>
    values.get(name) ?? (environment[toVariableName(name)] || undefined);
  const text = (name: FlagName): string => explicitValue(name) ?? String(flags[name][0]);
  // The timeout flag has two names. Either flag takes precedence over either environment variable.
  const timeoutNames = ['config-timeout', 'config-patience'] as const;
  const timeoutName =
    timeoutNames.find((name) => values.has(name)) ?? timeoutNames.find((name) => text(name) !== '');
  const timeoutFlag =
    timeoutName !== undefined && text(timeoutName) !== '' ? timeoutName : undefined;
  const readBoolean = (name: FlagName): boolean => {
    const value = parseGoBoolean(text(name));
    if (value !== undefined) return value;
    throw configError(`${name} is ${JSON.stringify(text(name))}, but must be true or false`);
  };
  if (rest.length > 0 || readBoolean('help')) return { kind: 'exit', code: 0, stderr: usage() };
  if (readBoolean('version')) return { kind: 'exit', code: 0, stderr: `${flannelVersion}\n` };
  if (explicitValue('listen') !== undefined && explicitValue('remote') !== undefined) {
    throw configError('--listen and --remote are mutually exclusive');
  }
  for (const [name, reason] of unsupportedFlags) {
    const value = explicitValue(name);
    if (value !== undefined && parseGoBoolean(value) !== false) {
      throw configError(`--${name} is not supported: ${reason}. Remove the flag`);
    }
  }
  const flagValues = (Object.keys(flags) as FlagName[]).map((name) => {
    const [defaultValue, description] = flags[name];
    // An ignored flag accepts any value.
    if (description === ignoredLogFlagHelp) return [name, defaultValue];
    return [name, typeof defaultValue === 'boolean' ? readBoolean(name) : text(name)];
  });
  return {
    kind: 'run',
    settings: {
      ...(Object.fromEntries(flagValues) as FlagValues),
      filterPeriodMs: parseSeconds('iptables-resync', text('iptables-resync')) * 1_000,
      configTimeoutSeconds:
        timeoutFlag === undefined ? undefined : parseSeconds(timeoutFlag, text(timeoutFlag)),
      isVerbose: Number(text('v')) > 0,
      ignoredVariableWarnings: findIgnoredVariables(environment, values),
    },
  };
}

/**
 * Matches the variables with which CoreOS's systemd unit configured the flanneld container image.
 * They have no effect here.
 */
const imageVariablePattern = /^(FLANNEL_(VER|IMG|IMAGE\w*)|RKT_RUN_ARGS|ETCD_SSL_DIR)$/;

function findIgnoredVariables(
  environment: Environment,
  flagValues: ReadonlyMap<string, string>,
): readonly string[] {
  const overridden = [...flagValues].flatMap(([name, value]) => {
    const variable = toVariableName(name);
    const variableValue = environment[variable];
    const isOverridden =
      variableValue !== undefined && variableValue !== '' && variableValue !== value;
    return isOverridden
      ? [`${variable}=${variableValue} is ignored, because --${name}=${value} was given`]
      : [];
  });
  const imageVariables = Object.keys(environment).filter((name) => imageVariablePattern.test(name));
  return [
    ...overridden,
    ...imageVariables.map(
      (name) => `${name} is ignored: this flanneld does not run from a container image`,
    ),
  ];
}

function toVariableName(name: string): string {
  return `FLANNELD_${name.toUpperCase().replaceAll('-', '_')}`;
}

function parseSeconds(name: FlagName, text: string): number {
  const seconds = Number(text);
  if (Number.isInteger(seconds) && seconds > 0 && seconds <= 86_400) return seconds;
  throw configError(
    `${name} is ${JSON.stringify(text)}, but must be a number of seconds from 1 to 86400`,
  );
}

function usage(): string {
  const lines = Object.entries(flags).map(([name, [defaultValue, description]]) => {
    const value =
      typeof defaultValue === 'boolean'
        ? defaultValue
          ? '=true'
          : ''
        : `=${JSON.stringify(defaultValue)}`;
    return `  -${name}${value}: ${description}\n`;
  });
  return `Usage: flanneld [OPTION]...\n${lines.join('')}`;
}

function configError(reason: string): FlannelError {
  return new FlannelError('E_FLANNELD_CONFIG', reason);
}
