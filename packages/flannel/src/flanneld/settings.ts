// Reads flanneld's settings from the command line and the environment (flannel 0.6 and 0.28, main.go).
import { goFlagsMessage, parseGoBoolean, parseGoFlags } from '@corral/kit';
import { FlannelError } from '../errors.js';
import { defaultPrefix } from '../lease-registry.js';

export type Environment = Readonly<Record<string, string | undefined>>;

/** The flannel version whose flags are implemented here. */
const flannelVersion = '0.6.2';

const flags = {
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
  logtostderr: [true, 'ignored: logs always go to stderr'],
  alsologtostderr: [true, 'ignored: logs always go to stderr'],
  v: ['0', 'log level; values above 0 enable debug messages'],
  version: [false, 'print version and exit'],
  help: [false, 'print this message'],
} as const satisfies Readonly<Record<string, readonly [string | boolean, string]>>;

type Name = keyof typeof flags;
type Switch = { [Each in Name]: (typeof flags)[Each][0] extends boolean ? Each : never }[Name];

/** The flannel flags that this flanneld does not support, grouped by reason. */
const refusals = {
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

const missing: ReadonlyMap<string, string> = new Map(
  Object.entries(refusals).flatMap(([why, names]) => names.map((name) => [name, why] as const)),
);

const missingSwitches = ['watch-networks', 'kube-subnet-mgr', 'set-node-network-unavailable'];

export type FlanneldSettings = Readonly<
  Record<
    Exclude<Name, Switch | 'v' | 'iptables-resync' | 'config-timeout' | 'config-patience'>,
    string
  >
> & {
  readonly ipMasq: boolean;
  readonly forwardRules: boolean;
  readonly filterPeriodMs: number;
  /** Undefined means wait forever. */
  readonly patienceSeconds: number | undefined;
  readonly cleansExit: boolean;
  readonly isVerbose: boolean;
  /** A warning for each environment variable that has no effect. */
  readonly unheeded: readonly string[];
};

export type Reading =
  | { readonly kind: 'run'; readonly settings: FlanneldSettings }
  | { readonly kind: 'exit'; readonly code: number; readonly stderr: string };

/**
 * Flags take precedence over FLANNELD_* variables. Throws `FlannelError` E_FLANNELD_CONFIG for
 * invalid settings.
 */
export function readSettings(words: readonly string[], environment: Environment): Reading {
  const known = Object.entries(flags).map(([name, [fallback]]) => [name, fallback] as const);
  const parsed = parseGoFlags(
    words,
    new Map([
      ...known.map(([name, fallback]) => {
        return [
          name,
          { boolean: typeof fallback === 'boolean', repeats: name === 'iface' },
        ] as const;
      }),
      ...[...missing.keys()].map(
        (name) => [name, { boolean: missingSwitches.includes(name) }] as const,
      ),
    ]),
  );
  if (!parsed.ok) {
    if (parsed.problem.kind === 'help') return { kind: 'exit', code: 0, stderr: usage() };
    return { kind: 'exit', code: 2, stderr: `${goFlagsMessage(parsed.problem)}\n${usage()}` };
  }
  const { values, rest } = parsed.flags;
  const given = (name: string): string | undefined =>
    values.get(name) ?? (environment[variableOf(name)] || undefined);
  const text = (name: Name): string => given(name) ?? String(flags[name][0]);
  // A flag overrides a variable, whichever of the two names each uses.
  const timeoutNames = ['config-timeout', 'config-patience'] as const;
  const timeoutName =
    timeoutNames.find((name) => values.has(name)) ?? timeoutNames.find((name) => text(name) !== '');
  const timeout = timeoutName !== undefined && text(timeoutName) !== '' ? timeoutName : undefined;
  const isOn = (name: Name): boolean => {
    const value = parseGoBoolean(text(name));
    if (value !== undefined) return value;
    throw refused(`${name} is ${JSON.stringify(text(name))}, but must be true or false`);
  };
  if (rest.length > 0 || isOn('help')) return { kind: 'exit', code: 0, stderr: usage() };
  if (isOn('version')) return { kind: 'exit', code: 0, stderr: `${flannelVersion}\n` };
  if (given('listen') !== undefined && given('remote') !== undefined) {
    throw refused('--listen and --remote are mutually exclusive');
  }
  for (const [name, why] of missing) {
    const value = given(name);
    if (value !== undefined && parseGoBoolean(value) !== false) {
      throw refused(`--${name} is not supported: ${why}. Remove the flag`);
    }
  }
  return {
    kind: 'run',
    settings: {
      'etcd-endpoints': text('etcd-endpoints'),
      'etcd-prefix': text('etcd-prefix'),
      'etcd-keyfile': text('etcd-keyfile'),
      'etcd-certfile': text('etcd-certfile'),
      'etcd-cafile': text('etcd-cafile'),
      'etcd-username': text('etcd-username'),
      'etcd-password': text('etcd-password'),
      iface: text('iface'),
      'public-ip': text('public-ip'),
      'subnet-file': text('subnet-file'),
      'iface-regex': text('iface-regex'),
      'on-change': text('on-change'),
      ipMasq: isOn('ip-masq'),
      forwardRules: isOn('iptables-forward-rules'),
      filterPeriodMs: secondsOf('iptables-resync', text('iptables-resync')) * 1_000,
      patienceSeconds: timeout === undefined ? undefined : secondsOf(timeout, text(timeout)),
      cleansExit: isOn('clean-exit'),
      isVerbose: Number(text('v')) > 0,
      unheeded: unheededIn(environment, values),
    },
  };
}

/** Variables for the flanneld container image that CoreOS's unit used to run. */
const ofImage = /^(FLANNEL_(VER|IMG|IMAGE\w*)|RKT_RUN_ARGS|ETCD_SSL_DIR)$/;

function unheededIn(
  environment: Environment,
  given: ReadonlyMap<string, string>,
): readonly string[] {
  const overridden = [...given].flatMap(([name, value]) => {
    const variable = variableOf(name);
    const other = environment[variable];
    const isOther = other !== undefined && other !== '' && other !== value;
    return isOther ? [`${variable}=${other} is ignored, because --${name}=${value} was given`] : [];
  });
  const images = Object.keys(environment).filter((name) => ofImage.test(name));
  return [
    ...overridden,
    ...images.map(
      (name) => `${name} is ignored: this flanneld does not run from a container image`,
    ),
  ];
}

function variableOf(name: string): string {
  return `FLANNELD_${name.toUpperCase().replaceAll('-', '_')}`;
}

function secondsOf(name: Name, text: string): number {
  const seconds = Number(text);
  if (Number.isInteger(seconds) && seconds > 0 && seconds <= 86_400) return seconds;
  throw refused(
    `${name} is ${JSON.stringify(text)}, but must be a number of seconds from 1 to 86400`,
  );
}

function usage(): string {
  const lines = Object.entries(flags).map(([name, [fallback, what]]) => {
    const value =
      typeof fallback === 'boolean' ? (fallback ? '=true' : '') : `=${JSON.stringify(fallback)}`;
    return `  -${name}${value}: ${what}\n`;
  });
  return `Usage: flanneld [OPTION]...\n${lines.join('')}`;
}

function refused(why: string): FlannelError {
  return new FlannelError('E_FLANNELD_CONFIG', why);
}
