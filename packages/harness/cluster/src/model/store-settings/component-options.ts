// The `--set` options of components other than the members, such as `fleet.agent-ttl`. Each reaches
// its program as an environment variable, so the harness needs no list of options. Does no I/O.
import { quoteUnitFileWord } from '@corral/kit';
import type { NodePlan } from '../plan/cluster-plan.js';
import type { ServiceProgram } from '../plan/validators.js';
import { effectiveOptions } from './agent-ttl-setting.js';

export type Setting = readonly [name: string, value: string];

export type Service = {
  readonly program: ServiceProgram;
  readonly variablePrefix: string;
  readonly unit?: string;
  /**
   * Matches the options that `--set` rejects, because the harness sets them itself or reads them from the
   * cloud-config.
   */
  readonly reservedPattern: RegExp;
};

/**
 * The services that take `--set` options, by the prefix of those options, such as `fleet` in
 * `fleet.agent-ttl`.
 */
export const services: ReadonlyMap<string, Service> = new Map<string, Service>([
  [
    'fleet',
    {
      program: 'fleetd',
      variablePrefix: 'FLEET_',
      unit: 'fleet.service',
      reservedPattern:
        /^(etcd-(servers|key-prefix|\w+file|username|password)|public-ip|listen|reports-port)$/,
    },
  ],
  [
    'locksmith',
    {
      program: 'locksmithd',
      variablePrefix: 'LOCKSMITHD_',
      unit: 'locksmithd.service',
      reservedPattern: /^(etcd-(\w+file|username|password)|endpoint|group|reboot-strategy)$/,
    },
  ],
  [
    'flannel',
    {
      program: 'flanneld',
      variablePrefix: 'FLANNELD_',
      unit: 'flanneld.service',
      reservedPattern:
        /^(etcd-(endpoints|prefix|\w+file|username|password)|public-ip|iface|ip-masq|subnet-file|on-change|clean-exit)$/,
    },
  ],
  [
    'discovery',
    {
      program: 'discovery-service',
      variablePrefix: 'DISC_',
      reservedPattern: /^((plain-)?addr|(cert|key)-file|data-dir|etcd|host|token|strict-compat)$/,
    },
  ],
]);

/**
 * Splits a `--set` name into its component and its option. The component is `store` for the members, `proxy`
 * for the workers, or else the name's prefix.
 */
export function splitSettingName(name: string): {
  readonly component: string;
  readonly option: string;
} {
  const [, component, option = name] = /^([^.]+)\.(.*)$/.exec(name) ?? [];
  return { component: component ?? (name.startsWith('proxy-') ? 'proxy' : 'store'), option };
}

/**
 * Returns the canonical spelling of an option, with dashes and without a redundant prefix. Underscores are
 * accepted because fleet's own documentation uses them.
 */
export function normalizeOptionName(name: string): string {
  if (!name.includes('.')) return name;
  return name.replaceAll('_', '-').replace(/^(store\.|proxy\.(?=proxy-))/, '');
}

export function selectSettings(
  settings: readonly Setting[],
  ...components: readonly string[]
): readonly Setting[] {
  return settings.filter(([name]) => components.includes(splitSettingName(name).component));
}

export function toVariables(settings: readonly Setting[]): Readonly<Record<string, string>> {
  return Object.fromEntries(
    settings.map(([name, value]) => {
      const { component, option } = splitSettingName(name);
      const prefix = services.get(component)?.variablePrefix ?? 'ETCD_';
      return [`${prefix}${option.toUpperCase().replaceAll('-', '_')}`, value];
    }),
  );
}

/** Applies `settings` to the stored `options`. An empty value removes an option. */
export function mergeOptions(
  options: NodePlan['options'],
  settings: readonly Setting[],
): Readonly<Record<string, string>> {
  const merged = Object.entries({ ...options, ...Object.fromEntries(settings) });
  return Object.fromEntries(merged.filter(([, value]) => value !== ''));
}

/**
 * Returns the systemd drop-ins that pass the `--set` options to the node's services. A node that has ever had
 * options gets a drop-in for every service, even an empty one, so that a removed option is overwritten.
 */
export function listOptionDropIns(
  node: NodePlan,
): readonly { readonly path: string; readonly text: string }[] {
  const options = effectiveOptions(node);
  if (options === undefined) return [];
  return [...services].flatMap(([component, { unit }]) => {
    if (unit === undefined) return [];
    const variables = toVariables(selectSettings(Object.entries(options), component));
    const lines = Object.entries(variables).map(
      ([name, value]) => `Environment=${quoteUnitFileWord(`${name}=${value}`)}\n`,
    );
    return [
      {
        path: `/etc/systemd/system/${unit}.d/99-corral.conf`,
        text: `[Service]\n${lines.join('')}`,
      },
    ];
  });
}
