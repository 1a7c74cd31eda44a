// Outputs for a server's log. They drop the lines that cannot be written, because a server must keep
// running on a full disk in order to report it.
import { writeSync } from 'node:fs';
import { systemErrorCode } from '../errors/errors.js';

/** For stdout or stderr. A closed pipe still ends the process, as in `etcd 2>&1 | head`. */
export function streamLogWriter(stream: NodeJS.WritableStream): (line: string) => void {
  stream.on('error', (error: Error) => {
    if (systemErrorCode(error) === 'EPIPE') throw error;
  });
  return (line) => void stream.write(line);
}

export function fileLogWriter(fd: number): (line: string) => void {
  return (line) => {
    try {
      writeSync(fd, line);
    } catch {
      // Ignore the failed write, because the only place to report it would be this same log.
    }
  };
}
