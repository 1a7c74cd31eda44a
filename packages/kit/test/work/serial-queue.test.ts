import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { KeyedSerialQueue, SerialQueue } from '../../src/work/serial-queue.js';

const createTask = (events: string[], name: string) => async (): Promise<string> => {
  events.push(`start ${name}`);
  await setImmediate();
  events.push(`end ${name}`);
  return name;
};

it('runs tasks one at a time, and returns their results', async () => {
  const queue = new SerialQueue();
  const events: string[] = [];

  const results = ['a', 'b'].map((name) => queue.run(createTask(events, name)));

  expect(events).toEqual([]);
  expect(await Promise.all(results)).toEqual(['a', 'b']);
  expect(events).toEqual(['start a', 'end a', 'start b', 'end b']);
});

it('reports a failure to the caller before it runs the next task', async () => {
  const queue = new SerialQueue();
  const events: string[] = [];

  queue
    .run(() => Promise.reject(new Error('failed')))
    .catch((error: unknown) => events.push(String(error)));
  await queue.run(createTask(events, 'a'));

  expect(events).toEqual(['Error: failed', 'start a', 'end a']);
});

it('becomes idle after the queued tasks, even if the last task fails', async () => {
  const queue = new SerialQueue();
  const events: string[] = [];
  void queue.run(createTask(events, 'a'));
  void queue.run(() => Promise.reject(new Error('failed')));

  await queue.idle();

  expect(events).toEqual(['start a', 'end a']);
});

it('makes a task wait only for the tasks with the same key', async () => {
  const queue = new KeyedSerialQueue();
  const events: string[] = [];
  void queue.run('n1', () => new Promise(() => undefined));
  void queue.run('n1', createTask(events, 'a'));

  await queue.run('n2', createTask(events, 'b'));

  expect(events).toEqual(['start b', 'end b']);
});

it('keeps the order of a key after its first task has ended', async () => {
  const queue = new KeyedSerialQueue();
  const events: string[] = [];
  void queue.run('n1', () => Promise.resolve());
  void queue.run('n1', () => new Promise(() => undefined));
  await setImmediate();

  void queue.run('n1', createTask(events, 'a'));
  await setImmediate();

  expect(events).toEqual([]);
});
