import { expect, it } from 'vitest';
import { SharedSnapshot } from '../../src/host/shared-snapshot.js';

/** The nth snapshot attributes the client ports up to n + 1 to PID n. */
function createFixture() {
  const state = { nowMs: 0, count: 0 };
  const shared = new SharedSnapshot({ now: () => state.nowMs }, () => {
    const pid = ++state.count;
    const findOwner = (port: number) => (port <= pid + 1 ? pid : undefined);
    return { findOwner, listAncestry: () => [], describe: () => undefined };
  });
  const connect = (client: number) => {
    const ports = { client, proxy: 80 };
    shared.onOpen(ports);
    return { pid: shared.findOwner(ports), close: () => shared.onClose(ports) };
  };
  return { state, connect };
}

it('shares a snapshot among the connections that it shows', () => {
  const { connect } = createFixture();

  expect([1, 2, 3].map((port) => connect(port).pid)).toEqual([1, 1, 2]);
});

it('takes a new snapshot for a reused port, even before the earlier connection reports its end', () => {
  const { connect } = createFixture();
  connect(1).close();

  expect([connect(1).pid, connect(1).pid]).toEqual([2, 3]);
});

it('does not use an old snapshot, whose PIDs may have been reused', () => {
  const { state, connect } = createFixture();
  connect(1);
  state.nowMs = 1000;

  expect(connect(2).pid).toBe(2);
});
