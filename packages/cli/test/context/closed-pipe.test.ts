// Tests when a closed output pipe interrupts a command.
import { EventEmitter } from 'node:events';
import { expect, it } from 'vitest';
import { InterruptHandler } from '../../src/context/interrupt-handler.js';

function createFixture() {
  const stream = new EventEmitter();
  const fakeProcess = Object.assign(new EventEmitter(), {
    stdin: new EventEmitter(),
    stdout: stream,
    stderr: new EventEmitter(),
  });
  const handler = new InterruptHandler({
    process: fakeProcess as unknown as NodeJS.Process,
    ignoresHangUp: false,
  });
  const closePipe = () =>
    stream.emit('error', Object.assign(new Error('write EPIPE'), { code: 'EPIPE' }));
  return { fakeProcess, handler, closePipe };
}

it('interrupts a command by default', () => {
  const { handler, closePipe } = createFixture();

  closePipe();

  expect(handler.signal.aborted).toBe(true);
});

it('leaves the first interruption to Ctrl-C if the command ignores closed pipes', () => {
  const { fakeProcess, handler, closePipe } = createFixture();
  handler.ignoreClosedPipes();

  closePipe();
  expect(handler.signal.aborted).toBe(false);
  fakeProcess.emit('SIGINT');

  expect(handler.signal.aborted).toBe(true);
});
