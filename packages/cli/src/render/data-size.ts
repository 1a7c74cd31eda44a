// Renders the size of the data that a command deletes.
import type { Observation } from '@corral/kit';
import { formatBytes } from './table.js';

/** Returns a text such as "1.5 MiB of data". */
export function formatDataSize(size: Observation<number>): string {
  return size.kind === 'present'
    ? `${formatBytes(size.value)} of data`
    : `data of unknown size (${size.reason})`;
}

/** Returns the value for JSON output. */
export function toBytesField(size: Observation<number>): number | null {
  return size.kind === 'present' ? size.value : null;
}
