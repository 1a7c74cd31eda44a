// Opens sockets with each Node in CORRAL_TEST_NODES, because the helper process uses Node's internals.
import { describe, expect, it, onTestFinished } from 'vitest';
import { openSocket } from '../../src/kinds/listening-socket.js';

const ownNode = process.execPath;
const otherNodes = process.env['CORRAL_TEST_NODES']?.match(/[^:]+/g) ?? [];

describe.each([ownNode, ...otherNodes])('with the helper on %s', (node) => {
  it.each(['tcp', 'udp'] as const)('opens a %s socket', async (kind) => {
    process.execPath = node;
    onTestFinished(() => {
      process.execPath = ownNode;
    });

    const socket = await openSocket({ kind, host: '127.0.0.1', port: 0 }, 1);
    onTestFinished(() => socket.close());

    expect(socket.inode).toBeGreaterThan(0);
  });
});
