// Generates the options that make a Docker engine use its node's subnet (flannel 0.5,
// mk-docker-opts.sh).
import { bridgeAddress } from './subnet-file.js';
import type { SubnetSettings } from './subnet-file.js';

type DockerOptionsFormat = {
  /** Whether to write a separate variable for each option. */
  readonly single: boolean;
  /**
   * If set, also writes all options to the variable `name`. They are appended to `before`, which is
   * the variable's existing value.
   */
  readonly combined?: { readonly name: string; readonly before: string };
  readonly withIpMasq: boolean;
};

/** Returns the lines of a systemd EnvironmentFile. */
export function formatDockerOptions(settings: SubnetSettings, format: DockerOptionsFormat): string {
  // Docker must masquerade only if flannel does not.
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
