// Builds command-line flags for etcd members, using free ports.
import { join } from 'node:path';
import { freePorts } from '@corral/kit/testing';

export type MemberConfig = {
  readonly name: string;
  readonly url: string;
  readonly peerUrl: string;
  /** The member's command-line flags, without the bootstrap flags such as `--initial-cluster` or `--discovery`. */
  readonly args: readonly string[];
};

export async function createMemberConfigs(
  dir: string,
  names: readonly string[],
  scheme: 'http' | 'https' = 'http',
): Promise<readonly MemberConfig[]> {
  const ports = await freePorts(2 * names.length);
  return names.map((name, i) => {
    const url = `${scheme}://127.0.0.1:${ports[2 * i] ?? 0}`;
    const peerUrl = `${scheme}://127.0.0.1:${ports[2 * i + 1] ?? 0}`;
    const args = [
      '--name',
      name,
      '--data-dir',
      join(dir, name),
      '--listen-client-urls',
      url,
      '--advertise-client-urls',
      url,
      '--listen-peer-urls',
      peerUrl,
      '--initial-advertise-peer-urls',
      peerUrl,
    ];
    return { name, url, peerUrl, args };
  });
}

export function initialClusterFlag(...members: readonly MemberConfig[]): readonly string[] {
  return ['--initial-cluster', members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join()];
}
