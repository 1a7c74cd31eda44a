// Connects to the inspector of a program that runs on the host.
import { once } from 'node:events';
import { connect } from 'node:net';
import { inspectorPort } from '../../model/installation/inspector-code.js';
import type { InspectorAccess } from '../../model/runtime/runtime.js';

/** Gives access to the inspector at `host`, which must be a loopback address that no other inspector uses. */
export function hostInspectorAccess(host: string): InspectorAccess {
  return {
    host,
    async forward(input, output, port = inspectorPort) {
      const socket = connect({ host, port, noDelay: true });
      input.pipe(socket).pipe(output);
      await once(socket, 'close');
    },
  };
}
