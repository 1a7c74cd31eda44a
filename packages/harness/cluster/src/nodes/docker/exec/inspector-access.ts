// Connects to the inspector of a program in a container. An inspector lets its clients run any
// code, and a published port would be open to the other containers too. The inspector therefore
// listens on the container's loopback address, and each connection is tunneled through an exec.
import { PassThrough } from 'node:stream';
import type Docker from 'dockerode';
import { inspectorPort } from '../../../model/installation/inspector-code.js';
import type { InspectorAccess } from '../../../model/runtime/runtime.js';
import { execStreaming } from './streaming-exec.js';

const host = '127.0.0.1';
const tunnelScript = `const socket = net.connect({ host: '${host}', port: Number(process.argv[1]), noDelay: true });
process.stdin.pipe(socket).pipe(process.stdout);
socket.on('close', () => process.stdin.destroy());`;

/**
 * Gives access to the inspectors in a container. `wrapper` is a command prefix for the program that runs the
 * tunnel.
 */
export function containerInspectorAccess(
  getContainer: () => Docker.Container,
  wrapper: readonly string[] = [],
): InspectorAccess {
  return {
    host,
    async forward(stdin, stdout, port = inspectorPort) {
      const args = [...wrapper, '/usr/bin/node', '--eval', tunnelScript, String(port)];
      const stdio = { stdin, stdout, stderr: new PassThrough().resume() };
      await execStreaming(getContainer(), args, stdio, { environment: {}, cwd: '/', tty: false });
    },
  };
}
