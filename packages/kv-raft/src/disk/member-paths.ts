// The locations of a member's files. The layout matches etcd's.
import { join } from 'node:path';

/** A member's directories. `walDir` (--wal-dir) overrides the WAL location, which defaults to member/wal. */
export type MemberDirs = { readonly dataDir: string; readonly walDir?: string | undefined };

export type MemberPaths = {
  readonly memberDir: string;
  readonly walDir: string;
  readonly snapDir: string;
};

export function resolveMemberPaths({ dataDir, walDir }: MemberDirs): MemberPaths {
  const memberDir = join(dataDir, 'member');
  return { memberDir, walDir: walDir ?? join(memberDir, 'wal'), snapDir: join(memberDir, 'snap') };
}
