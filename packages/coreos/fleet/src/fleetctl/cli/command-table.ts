// All fleetctl commands with their arguments and flags. Both the parser and the help output use
// this table. The names match fleetctl 1.0.

export type Flag = {
  readonly name: string;
  /** The one-letter form. It works with one dash, or with two as in fleetctl 1.0. */
  readonly short?: string;
  /** The type of the value. Absent for a boolean flag. */
  readonly value?: 'text' | 'number';
  readonly defaultValue?: string;
  readonly usage: string;
};

export type Command = {
  readonly summary: string;
  /** The positional arguments, as help shows them. */
  readonly argsUsage: string;
  readonly description?: string;
  readonly flags: readonly Flag[];
};

const defaultEndpoint = 'unix:///var/run/fleet.sock';

export const globalFlags: readonly Flag[] = [
  {
    name: 'endpoint',
    value: 'text',
    defaultValue: defaultEndpoint,
    usage: 'address of fleetd, or of etcd with --driver=etcd',
  },
  {
    name: 'driver',
    value: 'text',
    usage: 'API or etcd; default: etcd if the endpoint uses an etcd port, otherwise API',
  },
  {
    name: 'etcd-key-prefix',
    value: 'text',
    defaultValue: '/_coreos.com/fleet/',
    usage: 'key prefix of the fleet data in etcd',
  },
  { name: 'ca-file', value: 'text', usage: 'CA certificates for verifying servers (PEM)' },
  { name: 'cert-file', value: 'text', usage: 'client certificate (PEM)' },
  { name: 'key-file', value: 'text', usage: 'private key of the client certificate (PEM)' },
  {
    name: 'request-timeout',
    value: 'number',
    defaultValue: '3',
    usage: 'timeout for etcd requests, in seconds',
  },
  {
    name: 'tunnel',
    value: 'text',
    usage: 'connect to fleetd and machines through an SSH tunnel to HOST[:PORT]',
  },
  {
    name: 'ssh-username',
    value: 'text',
    defaultValue: 'core',
    usage: 'SSH user name on the machines',
  },
  {
    name: 'ssh-timeout',
    value: 'number',
    defaultValue: '10',
    usage: 'timeout for SSH connections, in seconds',
  },
  {
    name: 'known-hosts-file',
    value: 'text',
    usage: 'SSH known hosts file; default: from the ssh configuration',
  },
  {
    name: 'strict-host-key-checking',
    defaultValue: 'true',
    usage: 'verify SSH host keys',
  },
  { name: 'debug', usage: 'print every request to stderr' },
  { name: 'version', short: 'v', usage: 'print the version' },
  { name: 'help', short: 'h', usage: 'print this help' },
  { name: 'experimental-api', defaultValue: 'true', usage: 'deprecated: use --driver' },
  { name: 'etcd-cafile', value: 'text', usage: 'deprecated: use --ca-file' },
  { name: 'etcd-certfile', value: 'text', usage: 'deprecated: use --cert-file' },
  { name: 'etcd-keyfile', value: 'text', usage: 'deprecated: use --key-file' },
];

const fullFlag: Flag = { name: 'full', short: 'l', usage: 'do not shorten fields' };
const noLegendFlag: Flag = { name: 'no-legend', usage: 'omit the column headers' };
const signFlag: Flag = { name: 'sign', usage: 'deprecated: units cannot be signed' };
const replaceFlag: Flag = { name: 'replace', usage: 'replace units whose files have changed' };
const sshPortFlag: Flag = {
  name: 'ssh-port',
  value: 'number',
  defaultValue: '22',
  usage: 'SSH port on the machines',
};
const blockingFlags: readonly Flag[] = [
  {
    name: 'block-attempts',
    value: 'number',
    defaultValue: '0',
    usage: 'wait at most N times 2 seconds; 0 waits indefinitely',
  },
  { name: 'no-block', usage: 'do not wait' },
];

function fieldsFlag(available: string, defaultValue: string): Flag {
  return {
    name: 'fields',
    value: 'text',
    defaultValue,
    usage: `columns to print, from: ${available}`,
  };
}

const unitArgumentHelp =
  'UNIT is a file, or the name of a unit in the cluster. An instance such as web@1 is created from its\n' +
  'template web@.service.';
const waitHelp = 'Waits for the operation to complete, except for global units.';

/** The commands, in the order in which help lists them. */
export const commands: Readonly<Record<string, Command>> = {
  'list-machines': {
    summary: 'List the machines of the cluster',
    argsUsage: '',
    flags: [fullFlag, noLegendFlag, fieldsFlag('machine,ip,metadata', 'machine,ip,metadata')],
  },
  'list-units': {
    summary: 'List the units that machines have loaded, with their states',
    argsUsage: '',
    flags: [
      fullFlag,
      noLegendFlag,
      fieldsFlag('unit,load,active,sub,machine,hash', 'unit,machine,active,sub'),
    ],
  },
  'list-unit-files': {
    summary: 'List all units submitted to the cluster',
    argsUsage: '',
    flags: [
      fullFlag,
      noLegendFlag,
      fieldsFlag('unit,hash,dstate,state,target,desc,global', 'unit,hash,dstate,state,target'),
    ],
  },
  submit: {
    summary: 'Upload units to the cluster without placing them',
    argsUsage: 'UNIT...',
    description: unitArgumentHelp,
    flags: [replaceFlag, signFlag],
  },
  load: {
    summary: 'Place units on machines without starting them',
    argsUsage: 'UNIT...',
    description: `${unitArgumentHelp}\n${waitHelp}`,
    flags: [replaceFlag, ...blockingFlags, signFlag],
  },
  start: {
    summary: 'Start units',
    argsUsage: 'UNIT...',
    description: `${unitArgumentHelp}\n${waitHelp}`,
    flags: [replaceFlag, ...blockingFlags, signFlag],
  },
  stop: {
    summary: 'Stop units and keep them loaded on their machines',
    argsUsage: 'UNIT...',
    description: waitHelp,
    flags: blockingFlags,
  },
  restart: {
    summary: 'Stop and start units, one after the other',
    argsUsage: 'UNIT...',
    description: waitHelp,
    flags: blockingFlags,
  },
  unload: {
    summary: 'Stop units and unload them from their machines',
    argsUsage: 'UNIT...',
    description: waitHelp,
    flags: blockingFlags,
  },
  destroy: {
    summary: 'Stop units and remove them from the cluster',
    argsUsage: 'UNIT...',
    flags: blockingFlags,
  },
  cat: { summary: 'Print the contents of a unit file', argsUsage: 'UNIT', flags: [] },
  explain: {
    summary: 'Explain where a unit is placed, or why no machine can run it',
    argsUsage: 'UNIT',
    flags: [],
  },
  status: {
    summary: 'Print the systemd status of units',
    argsUsage: 'UNIT...',
    flags: [sshPortFlag],
  },
  journal: {
    summary: 'Print the log of a unit',
    argsUsage: 'UNIT',
    flags: [
      {
        name: 'lines',
        short: 'n',
        value: 'number',
        defaultValue: '10',
        usage: 'number of log lines to print',
      },
      { name: 'follow', short: 'f', usage: 'keep printing new log lines' },
      {
        name: 'output',
        short: 'o',
        value: 'text',
        defaultValue: 'short',
        usage: 'journalctl output format',
      },
      { name: 'sudo', usage: 'read the log as root' },
      sshPortFlag,
    ],
  },
  ssh: {
    summary: 'Log in to a machine, or run a command there',
    argsUsage: '{MACHINE|UNIT} [COMMAND...]',
    description:
      'MACHINE is a prefix of a machine ID. A unit name selects the machine of that unit.',
    flags: [
      { name: 'machine', short: 'm', value: 'text', usage: 'connect to the machine with this ID' },
      { name: 'unit', short: 'u', value: 'text', usage: 'connect to the machine of this unit' },
      { name: 'forward-agent', short: 'A', usage: 'forward your ssh-agent to the machine' },
      sshPortFlag,
    ],
  },
  'fd-forward': {
    summary: 'Connect stdin and stdout to a Unix socket',
    argsUsage: 'SOCKET',
    flags: [],
  },
  verify: { summary: 'Deprecated: units cannot be signed', argsUsage: 'UNIT', flags: [] },
  version: { summary: 'Print the version', argsUsage: '', flags: [] },
  help: { summary: 'Print help for fleetctl or for a command', argsUsage: '[COMMAND]', flags: [] },
};
