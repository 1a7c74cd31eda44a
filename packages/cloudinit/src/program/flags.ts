// Parses and validates the command line of coreos-cloudinit, including the -oem presets.
// (coreos-cloudinit 1.9.3, coreos-cloudinit.go)
import { goFlagsMessage, parseGoBoolean, parseGoFlags } from '@corral/kit';
import { netconfFormats } from '../netconf/index.js';
import type { NetconfFormat } from '../netconf/index.js';
import type { SourceFlag } from '../sources/open.js';
import { isRelease, releases } from '../config/schema.js';
import type { Release } from '../config/schema.js';

export type CloudinitOptions = {
  /** The candidate sources of user-data. There is at least one. */
  readonly sources: readonly SourceFlag[];
  /** The format of the platform's network configuration. If undefined, the network is not configured. */
  readonly netconfFormat: NetconfFormat | undefined;
  readonly root: string;
  readonly report: 'reference' | 'pretty' | undefined;
  readonly rules: Release;
  readonly sshKeyName: string;
  readonly workspace: string;
  readonly fetchAttempts: number;
  readonly validate: boolean;
  readonly ignoreFailure: boolean;
};

/** The result of parsing: either options to run with, or text to print before exiting. */
type CommandLine =
  | { readonly kind: 'run'; readonly arguments: CloudinitOptions }
  | {
      readonly kind: 'exit';
      readonly code: number;
      readonly stream: 'stdout' | 'stderr';
      readonly text: string;
    };

const version = '1.9.3';
/**
 * The flags that select a data source, in the original coreos-cloudinit's order. The order does not
 * imply a priority.
 */
const sourceFlags = [
  'from-file',
  'from-url',
  'from-configdrive',
  'from-ec2-metadata',
  'from-gce-metadata',
  'from-cloudsigma-metadata',
  'from-digitalocean-metadata',
  'from-waagent',
  'from-packet-metadata',
  'from-proc-cmdline',
  'from-vmware-guestinfo',
  'from-vmware-ovf-env',
] as const;
const booleanFlags = (
  'version ignore-failure validate from-metadata-service from-cloudsigma-metadata ' +
  'from-proc-cmdline from-vmware-guestinfo'
).split(' ');
const stringFlags = [
  ...sourceFlags.filter((name) => !booleanFlags.includes(name)),
  'oem',
  'convert-netconf',
  'workspace',
  'ssh-key-name',
  'root',
  'report',
  'rules',
  'fetch-attempts',
];
const noSourceMessage =
  'Provide at least one of --from-file, --from-configdrive, --from-ec2-metadata, ' +
  '--from-cloudsigma-metadata, --from-packet-metadata, --from-digitalocean-metadata, ' +
  '--from-vmware-guestinfo, --from-waagent, --from-url or --from-proc-cmdline';

/** The address of the metadata service on most clouds. */
const linkLocalMetadataUrl = 'http://169.254.169.254/';

/** The flags that each -oem value implies. */
const oemPresets: ReadonlyMap<string, Readonly<Record<string, string>>> = new Map([
  [
    'digitalocean',
    { 'from-digitalocean-metadata': linkLocalMetadataUrl, 'convert-netconf': 'digitalocean' },
  ],
  [
    'ec2-compat',
    { 'from-ec2-metadata': linkLocalMetadataUrl, 'from-configdrive': '/media/configdrive' },
  ],
  ['gce', { 'from-gce-metadata': 'http://metadata.google.internal/' }],
  ['rackspace-onmetal', { 'from-configdrive': '/media/configdrive', 'convert-netconf': 'debian' }],
  ['azure', { 'from-waagent': '/var/lib/waagent' }],
  ['cloudsigma', { 'from-cloudsigma-metadata': 'true' }],
  ['packet', { 'from-packet-metadata': 'https://metadata.packet.net/' }],
  ['vmware', { 'from-vmware-guestinfo': 'true', 'convert-netconf': 'vmware' }],
]);

const helpText = `Usage of coreos-cloudinit:
  -from-file=FILE       read user-data from this file
  -from-url=URL         from this URL
  -from-proc-cmdline    from the URL after cloud-config-url= in /proc/cmdline
  -from-configdrive=DIR from the OpenStack config drive mounted at DIR
  -from-waagent=DIR     from the Azure agent's directory
  -from-ec2-metadata=URL, -from-gce-metadata=URL, -from-digitalocean-metadata=URL,
  -from-packet-metadata=URL
                        from the metadata service at this base URL
  -from-vmware-ovf-env=FILE, -from-vmware-guestinfo
                        from a VMware OVF environment, or from guestinfo
  -oem=NAME             use the preset flags of a platform: ${[...oemPresets.keys()].join(', ')}
  -convert-netconf=FORM also apply the platform's network configuration; FORM: ${netconfFormats.join(', ')}
  -root=DIR             apply under this directory instead of to this machine
  -validate             only validate; print the findings and exit with 1 if there are any
  -report=FORM          reference (as the original prints it) or pretty (exact positions and hints)
  -rules=RELEASE        validate with the rules of release 1.9.3 (the default) or 1.14
  -ssh-key-name=NAME    name under which SSH keys are registered (coreos-cloudinit)
  -workspace=DIR        where scripts are stored (/var/lib/coreos-cloudinit)
  -fetch-attempts=N     maximum number of attempts to fetch a URL (15)
  -ignore-failure       exit with 0 even if the user-data cannot be parsed
  -version              print the version
With several sources, the first that can be read is used.
`;

type Exit = Extract<CommandLine, { readonly kind: 'exit' }>;
type FlagValues = ReadonlyMap<string, string>;

/** Thrown to stop parsing at the first invalid argument. */
class UsageError extends Error {
  readonly exit: Exit;

  constructor(stream: Exit['stream'], text: string) {
    super(text);
    this.exit = { kind: 'exit', code: 2, stream, text };
  }
}

/** Parses the arguments after the program name. The checks run in the same order as in the original. */
export function readCommandLine(args: readonly string[]): CommandLine {
  try {
    const values = readFlagValues(args);
    if (values === 'help') return { kind: 'exit', code: 0, stream: 'stderr', text: helpText };
    if (isFlagSet(values, 'version')) {
      return { kind: 'exit', code: 0, stream: 'stdout', text: `coreos-cloudinit ${version}\n` };
    }
    return { kind: 'run', arguments: readArguments(values) };
  } catch (error) {
    if (error instanceof UsageError) return error.exit;
    throw error;
  }
}

function readArguments(values: FlagValues): CloudinitOptions {
  const converter = readConverter(values.get('convert-netconf') ?? '');
  const sources = readSources(values);
  const report = readReport(values.get('report') ?? '');
  const fetchAttempts = readAttempts(values.get('fetch-attempts') ?? '15');
  return {
    netconfFormat: converter,
    sources,
    report,
    fetchAttempts,
    root: values.get('root') ?? '',
    rules: readRules(values.get('rules') ?? ''),
    sshKeyName: values.get('ssh-key-name') ?? 'coreos-cloudinit',
    workspace: values.get('workspace') ?? '/var/lib/coreos-cloudinit',
    validate: isFlagSet(values, 'validate'),
    ignoreFailure: isFlagSet(values, 'ignore-failure'),
  };
}

/** Returns the flag values merged with the -oem preset, which overrides the user's flags. */
function readFlagValues(args: readonly string[]): FlagValues | 'help' {
  const flagSpecs = new Map<string, { readonly boolean: boolean }>([
    ...stringFlags.map((name) => [name, { boolean: false }] as const),
    ...booleanFlags.map((name) => [name, { boolean: true }] as const),
  ]);
  const parsed = parseGoFlags(args, flagSpecs);
  if (!parsed.ok) {
    if (parsed.problem.kind === 'help') return 'help';
    throw new UsageError('stderr', `${goFlagsMessage(parsed.problem)}\n${helpText}`);
  }
  const { values } = parsed.flags;
  for (const name of booleanFlags) {
    const value = values.get(name);
    if (value === undefined || parseGoBoolean(value) !== undefined) continue;
    const problem = `invalid boolean value ${JSON.stringify(value)} for -${name}: parse error`;
    throw new UsageError('stderr', `${problem}\n${helpText}`);
  }
  const oem = values.get('oem') ?? '';
  const preset = oemPresets.get(oem);
  if (oem !== '' && preset === undefined) {
    const supportedOems = [...oemPresets.keys()].map((name) => `"${name}"`).join(' ');
    const problem = `Invalid option to -oem: "${oem}". Supported options: [${supportedOems}]`;
    throw new UsageError('stdout', `${problem}\n`);
  }
  return new Map([...values, ...Object.entries(preset ?? {})]);
}

function isFlagSet(values: FlagValues, name: string): boolean {
  return parseGoBoolean(values.get(name) ?? 'false') === true;
}

function readConverter(text: string): NetconfFormat | undefined {
  const converter = netconfFormats.find((name) => name === text);
  if (converter !== undefined || text === '') return converter;
  const problem = `Invalid option to -convert-netconf: '${text}'.`;
  throw new UsageError('stdout', `${problem} Supported options: '${netconfFormats.join(', ')}'\n`);
}

function readSources(values: FlagValues): readonly SourceFlag[] {
  const sources: SourceFlag[] = sourceFlags.flatMap((flag) => {
    const value = values.get(flag) ?? '';
    const isSet = booleanFlags.includes(flag) ? isFlagSet(values, flag) : value !== '';
    return isSet ? [{ flag, value }] : [];
  });
  // -from-metadata-service is the old flag for the EC2 source at its default address.
  if (isFlagSet(values, 'from-metadata-service')) {
    sources.push({ flag: 'from-ec2-metadata', value: linkLocalMetadataUrl });
  }
  if (sources.length === 0) throw new UsageError('stdout', `${noSourceMessage}\n`);
  return sources;
}

function readReport(text: string): CloudinitOptions['report'] {
  if (text === '') return undefined;
  if (text === 'reference' || text === 'pretty') return text;
  throw invalidFlagError('report', text, 'reference or pretty');
}

function readAttempts(text: string): number {
  if (/^[1-9]\d{0,3}$/.test(text)) return Number(text);
  throw invalidFlagError('fetch-attempts', text, 'use a number from 1 to 9999');
}

function readRules(text: string): Release {
  if (text === '') return '1.9.3';
  if (isRelease(text)) return text;
  throw invalidFlagError('rules', text, releases.join(' or '));
}

function invalidFlagError(flag: string, text: string, hint: string): UsageError {
  return new UsageError('stderr', `invalid value ${JSON.stringify(text)} for -${flag}: ${hint}\n`);
}
