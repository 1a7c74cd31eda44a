// Reads all logs of a node, whether or not it runs.
import { join } from 'node:path';
import { ClusterError, formatDropNotice } from '@corral/kit';
import type { NodeAccess } from '../../nodes/access/access.js';
import { DockerAccess } from '../../nodes/docker/access.js';
import { openLogFile } from '../../nodes/process/log-file.js';

/**
 * Returns a node's logs by unit name. The logs of a process node are files in `logDir`, and `onError` is
 * called for each file that cannot be read.
 */
export async function readNodeLogs(
  access: NodeAccess,
  logDir: string,
  onError: (unit: string, error: unknown) => void,
): Promise<ReadonlyMap<string, Buffer>> {
  if (access instanceof DockerAccess) return access.readAllLogs();
  const logs = new Map<string, Buffer>();
  for (const unit of await access.loggedUnits()) {
    try {
      logs.set(unit, await readLogFile(join(logDir, `${unit}.log`)));
    } catch (error) {
      onError(unit, error);
    }
  }
  return logs;
}

/** Reads a whole log file. Unlike `NodeAccess.log`, this preserves empty lines, long lines and binary data. */
async function readLogFile(path: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let [offset, end] = [0, Infinity];
  while (offset < end) {
    // Reopen the file for each read, because the daemon may rotate the log between two reads.
    const file = await openLogFile(path);
    if (file === undefined) throw new ClusterError('E_FAILED', `${path} no longer exists`);
    try {
      end = Math.min(end, file.end);
      if (offset < file.start) {
        chunks.push(Buffer.from(`${formatDropNotice(file.start - offset)}\n`));
        offset = file.start;
      }
      const buffer = Buffer.alloc(Math.max(0, end - offset));
      const bytesRead = await file.read(buffer, buffer.length, offset);
      chunks.push(buffer.subarray(0, bytesRead));
      offset += bytesRead;
    } finally {
      file.close();
    }
  }
  return Buffer.concat(chunks);
}
