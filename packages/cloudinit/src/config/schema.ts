// The cloud-config schema: the keys allowed in each section, with their types, patterns and
// deprecations. Both the validator and the "did you mean" hints use it.
import { encodings } from '../read/content.js';
import type { Option } from './options.js';
import {
  etcd2Options,
  etcdOptions,
  flannelOptions,
  fleetOptions,
  locksmithOptions,
} from './options.js';
import { unitCommands } from './unit-commands.js';

export type Schema =
  | { readonly kind: 'string' | 'bool' | 'int' | 'float'; readonly pattern?: RegExp }
  | { readonly kind: 'list'; readonly itemSchema: Schema }
  | {
      readonly kind: 'map';
      readonly keys: ReadonlyMap<string, Schema>;
      readonly deprecated: ReadonlyMap<string, string>;
    };

const stringSchema: Schema = { kind: 'string' };
const boolSchema: Schema = { kind: 'bool' };
const stringListSchema: Schema = listSchema(stringSchema);

function listSchema(itemSchema: Schema): Schema {
  return { kind: 'list', itemSchema };
}

function patternSchema(expression: RegExp): Schema {
  return { kind: 'string', pattern: expression };
}

function mapSchema(
  keys: Readonly<Record<string, Schema>>,
  deprecated: Readonly<Record<string, string>> = {},
): Schema {
  return {
    kind: 'map',
    keys: new Map(Object.entries(keys)),
    deprecated: new Map(Object.entries(deprecated)),
  };
}

function sectionSchema(
  options: readonly Option[],
  patterns: Readonly<Record<string, RegExp>> = {},
  deprecated: Readonly<Record<string, string>> = {},
): Schema {
  const keys = options.map(({ key, type }): [string, Schema] => {
    const expression = patterns[key];
    return [
      key,
      expression === undefined ? { kind: type } : { kind: 'string', pattern: expression },
    ];
  });
  return mapSchema(Object.fromEntries(keys), deprecated);
}

function choicePattern(choices: readonly string[]): RegExp {
  const escaped = choices.map((choice) => choice.replace(/[^\w-]/g, '\\$&'));
  return new RegExp(`^(${escaped.join('|')})$`);
}

export const commandPattern = choicePattern(Object.keys(unitCommands));
const encodingPattern = choicePattern([...encodings.keys()]);
/** The coreos-cloudinit releases whose validation rules differ. */
export type Release = '1.9.3' | '1.14';

const rebootStrategies = ['etcd-lock', 'reboot', 'off'];
export const rebootStrategyPattern = choicePattern(['best-effort', ...rebootStrategies]);
const windowStartPattern =
  /^((sun|mon|tue|wed|thu|fri|sat) )?0*([0-9]|1[0-9]|2[0-3]):0*([0-9]|[1-5][0-9])$/i;
// Equivalent to coreos-cloudinit's ^[-+]?([0-9]*(\.[0-9]*)?[a-z]+)+$, but without the exponential
// backtracking.
const windowLengthPattern = /^[-+]?(?!$)(?:[0-9]+(?:\.[0-9]*)?(?=[a-z])|\.[0-9]*(?=[a-z])|[a-z])+$/;
const etcd2OptionDeprecation = 'etcd2 options no longer work for etcd';
const movedToEtcd2 = (
  'advertise_client_urls discovery_fallback discovery_srv discovery_proxy election_timeout ' +
  'force_new_cluster heartbeat_interval initial_advertise_peer_urls initial_cluster ' +
  'initial_cluster_state initial_cluster_token listen_client_urls listen_peer_urls max_snapshots ' +
  'max_wals proxy'
).split(' ');
const keyImportDeprecation =
  'trying to fetch from a remote endpoint introduces too many intermittent errors';

const userKeys = {
  name: stringSchema,
  passwd: stringSchema,
  gecos: stringSchema,
  homedir: stringSchema,
  no_create_home: boolSchema,
  primary_group: stringSchema,
  groups: stringListSchema,
  no_user_group: boolSchema,
  system: boolSchema,
  no_log_init: boolSchema,
  shell: stringSchema,
  ssh_authorized_keys: stringListSchema,
  coreos_ssh_import_github: stringSchema,
  coreos_ssh_import_github_users: stringListSchema,
  coreos_ssh_import_url: stringSchema,
};

const userSchema = mapSchema(userKeys, {
  coreos_ssh_import_github: keyImportDeprecation,
  coreos_ssh_import_github_users: keyImportDeprecation,
  coreos_ssh_import_url: keyImportDeprecation,
});

const dropInKeys = { name: stringSchema, content: stringSchema };

const unitKeys = {
  name: stringSchema,
  runtime: boolSchema,
  enable: boolSchema,
  content: stringSchema,
  command: patternSchema(commandPattern),
  mask: boolSchema,
  drop_ins: listSchema(mapSchema(dropInKeys)),
};

const fileKeys = {
  path: stringSchema,
  content: stringSchema,
  owner: stringSchema,
  permissions: patternSchema(/^0?[0-7]{3,4}$/),
  encoding: patternSchema(encodingPattern),
};

export const oemKeys = {
  id: stringSchema,
  name: stringSchema,
  version_id: stringSchema,
  home_url: stringSchema,
  bug_report_url: stringSchema,
};

export const updateKeys = {
  reboot_strategy: patternSchema(rebootStrategyPattern),
  group: stringSchema,
  server: stringSchema,
};

const coreosKeys = {
  etcd: sectionSchema(
    etcdOptions,
    {},
    Object.fromEntries(movedToEtcd2.map((key) => [key, etcd2OptionDeprecation])),
  ),
  etcd2: sectionSchema(
    etcd2Options,
    { proxy: /^(on|off|readonly)$/ },
    {
      ca_file: 'ca_file obsoleted by trusted_ca_file and client_cert_auth',
      peer_ca_file: 'peer_ca_file obsoleted peer_trusted_ca_file and peer_client_cert_auth',
    },
  ),
  flannel: sectionSchema(flannelOptions),
  fleet: sectionSchema(fleetOptions),
  locksmith: sectionSchema(locksmithOptions, {
    window_start: windowStartPattern,
    window_length: windowLengthPattern,
  }),
  oem: mapSchema(oemKeys),
  update: mapSchema(updateKeys),
  units: listSchema(mapSchema(unitKeys)),
};

const rootKeys = {
  ssh_authorized_keys: stringListSchema,
  coreos: mapSchema(coreosKeys),
  write_files: listSchema(mapSchema(fileKeys)),
  hostname: stringSchema,
  users: listSchema(userSchema),
  manage_etc_hosts: stringSchema,
};

/** The keys that the decoder must turn into fields. The SSH imports share the field `keySources`. */
export type SchemaKeys = {
  readonly config: Exclude<keyof typeof rootKeys, 'coreos'> | keyof typeof coreosKeys;
  readonly user: Exclude<
    keyof typeof userKeys,
    `coreos_ssh_import_${'github' | 'github_users' | 'url'}`
  >;
  readonly file: keyof typeof fileKeys;
  readonly unit: keyof typeof unitKeys;
  readonly dropIn: keyof typeof dropInKeys;
};

/**
 * The reboot strategies that the final coreos-cloudinit release (1.14) accepts. That release
 * targets a CoreOS that no longer ships etcd2 and fleet.
 */
const finalReleaseStrategyPattern = choicePattern(rebootStrategies);
const finalReleaseDeprecations = Object.fromEntries(
  ['etcd', 'etcd2', 'fleet'].map((name) => [
    name,
    `${name} is no longer shipped in Container Linux`,
  ]),
);

function buildSchema(strategy: RegExp, deprecated: Readonly<Record<string, string>>): Schema {
  const update = mapSchema({ ...updateKeys, reboot_strategy: patternSchema(strategy) });
  return mapSchema({ ...rootKeys, coreos: mapSchema({ ...coreosKeys, update }, deprecated) });
}

export const schemas: Readonly<Record<Release, Schema>> = {
  '1.9.3': buildSchema(rebootStrategyPattern, {}),
  '1.14': buildSchema(finalReleaseStrategyPattern, finalReleaseDeprecations),
};
export const cloudConfigSchema = schemas['1.9.3'];
export const releases: readonly string[] = Object.keys(schemas);

export function isRelease(name: string): name is Release {
  return releases.includes(name);
}

/** Returns the Go type name that the original coreos-cloudinit prints in its "incorrect type" message. */
export function goTypeName(schema: Schema): string {
  switch (schema.kind) {
    case 'map':
      return 'struct';
    case 'float':
      return 'float64';
    case 'list':
      return `[]${schema.itemSchema.kind === 'map' ? 'struct' : schema.itemSchema.kind}`;
    case 'string':
    case 'bool':
    case 'int':
      return schema.kind;
    default:
      return schema satisfies never;
  }
}
