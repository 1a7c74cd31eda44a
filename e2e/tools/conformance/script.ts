// Parses the request scripts. Each line is one request. A line that contains `<one|two>` expands to
// one request for each alternative.
//
//   range {key: a, limit: 2}           a gRPC call with its request message
//   watch#w {create_request: {…}} 2    sends on stream w and reads two responses (default: one)
//   watch#w 1                          reads the next response on stream w
//   watch#w end                        half-closes stream w and reads to the end
//   until {key: a}                     repeats a range request until it finds a key
//   root> put {key: a}                 uses the token from root's last `authenticate`
//   POST /v3/kv/range {"key": "YQ=="}  an HTTP request
//   metrics NAME NAME                  lists which of these metrics exist
//   lines 2 /v3/watch {}               an HTTP request, reading the first two lines of the response
//   raw /etcdserverpb.KV/Put 0a0161    a gRPC call with these bytes, and optionally a `name: value` header
//   # a comment
//
// $MEMBER is the member's ID, $PEER is its peer URL, and $ADDED is the ID of the most recently
// added member. $LONG(n) expands to n letters, and $REPEAT(n){…} to n list elements.
import { readFileSync } from 'node:fs';

export type ScriptLine = {
  /** The file and line number, such as `keys.txt:12`. */
  readonly location: string;
  readonly text: string;
};

export function readScript(dir: string, file: string): readonly ScriptLine[] {
  return readFileSync(`${dir}/${file}`, 'utf8')
    .split('\n')
    .flatMap((line, index) => {
      if (/^\s*(#|$)/.test(line)) return [];
      return expandAlternatives(line).map((text) => ({ location: `${file}:${index + 1}`, text }));
    });
}

/** Expands `a <b|c>` to `a b` and `a c`. With several groups, the last one varies fastest. */
function expandAlternatives(line: string): readonly string[] {
  const match = /<([^<>|]*(?:\|[^<>|]*)+)>/.exec(line);
  if (match === null) return [line];
  const [group, alternatives = ''] = match;
  return alternatives
    .split('|')
    .flatMap((alternative) => expandAlternatives(line.replace(group, () => alternative)));
}
