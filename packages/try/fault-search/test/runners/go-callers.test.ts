// Tests how the code that sent a request is found in a goroutine dump.
import type { RequestCaller, RequestType } from '@corral/fault-proxy';
import { describe, expect, it } from 'vitest';
import { identifyCaller } from '../../src/runners/go/callers.js';
import { createRunnerContext } from './runner-context.js';

const application = `package p
func Save(text string) error {
	_, err := client.Put(ctx, "note", text)
}
func Touch() {
	client.Put(ctx, "note", "")
}`;
const put = 'go.etcd.io/etcd/api/v3/etcdserverpb.(*kVClient).Put /etcd/rpc.pb.go:1';
const http = 'net/http.(*persistConn).roundTrip /go/src/net/http/transport.go:1';
const save = 'p.Save app.go:3';
const inTest = [
  'p.TestA a_test.go:2',
  'testing.tRunner /go/testing.go:1',
  '+testing.(*T).Run /go/testing.go:2',
];
const inGoroutine = ['p.TestA.func1 a_test.go:2', '+p.TestA a_test.go:2'];

/** `statement` is line 2 of the test. A frame is `FUNCTION FILE:LINE`, with a `+` if it started the goroutine. */
function identify(
  statement: string,
  goroutines: readonly (readonly string[])[],
  {
    sort = 'write',
    files = { 'app.go': application },
  }: { sort?: RequestType; files?: Record<string, string> } = {},
): RequestCaller {
  const { cwd } = createRunnerContext({
    ...files,
    'a_test.go': `func TestA(t *testing.T) {\n${statement}\n}`,
  });
  const dump = goroutines.flatMap((frames, i) => [
    `goroutine ${i + 1} [select]:`,
    ...frames.map((frame) => {
      const [name = '', location] = frame.split(' ');
      return `${name.startsWith('+') ? `created by ${name.slice(1)}` : `${name}(0x1)`}\n\t${location} +0x1`;
    }),
  ]);
  return identifyCaller(dump.join('\n'), { name: 'Put note', sort }, { directory: cwd, cwd });
}

describe('identifyCaller', () => {
  it.each([put, http])("returns the application's line below %s", (call) => {
    expect(identify('err := Save("a")', [[call, save, ...inTest]])).toEqual({
      frames: [{ file: 'app.go', line: 3 }],
      entry: { name: 'p.Save', thread: '1' },
      errorPath: 'checked',
    });
  });

  it("recognizes the test's own request, although the application is in another kind of call", () => {
    const reading = [put.replace('Put', 'Range'), save, '+p.Start app.go:1'];

    expect(identify('client.Put()', [reading, [put, ...inTest]]).isTest).toBe(true);
  });

  it.each([
    ['an HTTP request, which may go to the application', [[http, ...inTest]], {}],
    ['a module that only has test files', [[put, ...inTest]], { files: {} }],
    [
      "a wrapper of the test around the application's client",
      [[put, 'p.spy a_test.go:2', save, ...inTest]],
      {},
    ],
    [
      'a test that may start the application as a process',
      [[put, ...inTest]],
      { files: { 'app.go': application, 'main_test.go': 'import "os/exec"' } },
    ],
    [
      'two concurrent puts',
      [
        [put, ...inTest],
        [put, save, '+p.Start app.go:1'],
      ],
      {},
    ],
  ])('does not attribute the request to the test in %s', (_, goroutines, options) => {
    expect(identify('err := put()', goroutines, options).isTest).toBeUndefined();
  });

  it.each([
    ['checked', 'require.NoError(t, Save("a"))', inTest],
    ['checked', '_, err := Save("a")', inTest],
    ['discarded', 'Save("a")', inTest],
    ['discarded', 'id, _ := Save("a")', inTest],
    ['discarded', 'go Save("a")', ['+p.TestA a_test.go:2']],
    ['discarded', 'go func() { errs <- Save("a") }()', inGoroutine],
    ['discarded', 'if err := Save("a"); err != nil {\nt.Log(err.Error())', inGoroutine],
    ['checked', 'if err := Save("a"); err != nil {\nt.Error(err)', inGoroutine],
  ])('finds that the error is %s after %j', (expected, statement, outer) => {
    expect(identify(statement, [[put, save, ...outer]]).errorPath).toBe(expected);
  });

  it.each([
    ['none', 'Touch()', inTest],
    [undefined, 'go Touch()', ['+p.TestA a_test.go:2']],
  ])(
    'gives the error path %s for `%s`, which has no error result',
    (expected, statement, outer) => {
      expect(identify(statement, [[put, 'p.Touch app.go:6', ...outer]]).errorPath).toBe(expected);
    },
  );

  it('follows a goroutine of the application to the call that started it', () => {
    const goroutines = [
      [put, 'p.Save.func1 app.go:3', '+p.Save app.go:3'],
      [save, '+p.TestA a_test.go:2'],
    ];

    expect(identify('go Save("a")', goroutines)).toMatchObject({
      entry: { name: 'p.Save', thread: '2' },
      errorPath: 'discarded',
    });
  });

  it('considers every running call of the test for a watch event, which no code has requested', () => {
    expect(identify('go Save("a")', [[save, '+p.TestA a_test.go:2']], { sort: 'event' })).toEqual({
      frames: [],
      errorPath: 'discarded',
    });
  });

  it('assumes that the error may be discarded if the process gave no dump', () => {
    expect(identify('', []).errorPath).toBe('discarded');
  });
});
