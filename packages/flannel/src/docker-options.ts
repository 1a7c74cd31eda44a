// Generates the options that make a Docker engine use its node's subnet (flannel 0.5,
// mk-docker-opts.sh).
import { bridgeAddress } from './subnet-file.js';
import type { SubnetSettings } from './subnet-file.js';

export type DockerOptionsFormat = {
  /** Writes one variable per option. */
  readonly single: boolean;
  /** Writes one variable with all options. `before` is its existing value, which is kept as a prefix. */
  readonly combined?: { readonly name: string; readonly before: string };
  readonly withIpMasq: boolean;
};

/** Returns the lines of a systemd EnvironmentFile. */
export function dockerOptions(settings: SubnetSettings, format: DockerOptionsFormat): string {
  // Only one of flannel and Docker may masquerade.
  const ipMasq = `--ip-masq=${!settings.ipMasq}`;
  const options = [
    ['BIP', `--bip=${bridgeAddress(settings.subnet)}`],
    ...(format.withIpMasq ? [['IPMASQ', ipMasq]] : []),
    ['MTU', `--mtu=${settings.mtu}`],
  ] as const;
  const individualLines = options.map(([name, option]) => `DOCKER_OPT_${name}="${option}"\n`);
  return [
    ...(format.single ? individualLines : []),
    combinedLine(
      format,
      options.map(([, option]) => option),
    ),
  ].join('');
}

function combinedLine(
  { combined }: DockerOptionsFormat,
  options: readonly (string | undefined)[],
): string {
  if (combined === undefined) return '';
  const existing = combined.before === '' ? '' : `${combined.before} `;
  const escaped = existing.replace(/["\\$`]/g, '\\$&');
  return `${combined.name}="${escaped} ${options.join(' ')}"\n`;
}
