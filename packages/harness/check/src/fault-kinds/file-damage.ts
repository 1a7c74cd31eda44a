// Describes the damage that a `corrupt` fault did to a file, and formats it for reports. Does no I/O.
import { escapeControls } from '@corral/kit/page';

export const damageModes = ['flip', 'truncate'] as const;
export type DamageMode = (typeof damageModes)[number];

export type FileDamage = {
  readonly node: string;
  /** The file's absolute path in the node. */
  readonly path: string;
  readonly mode: DamageMode;
  /** The offset of the byte with the flipped bit, or the file's size after the truncation. */
  readonly offset: number;
};

/** Returns a text such as "flipped a bit in w1:/data/log at offset 512". */
export function describeDamage({ node, path, mode, offset }: FileDamage): string {
  const action = mode === 'flip' ? 'flipped a bit in' : 'truncated';
  return `${action} ${node}:${escapeControls(path)} at offset ${offset}`;
}
