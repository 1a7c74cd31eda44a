// The files of requests. A line is a request; `a line with <one|two>` is two of them, for each way to choose.
//
//   range {key: a, limit: 2}           a call of gRPC with its message
//   watch#w {create_request: {…}} 2    a message on the stream w, and the next two answers there (else one)
//   watch#w 1                          the next answer there
//   watch#w end                        the client ends its side, and reads to the end
//   until {key: a}                     asks for a range until there is something
//   root> put {key: a}                 with the token that the last `authenticate` of root gave
//   POST /v3/kv/range {"key": "YQ=="}  HTTP; `metrics NAME NAME` tells which of them there are
//   lines 2 /v3/watch {}               HTTP, and the first two lines of the answer
//   raw /etcdserverpb.KV/Put 0a0161    a call of gRPC with these bytes, and `name: value` for headers
//   # a comment
//
// $MEMBER is the id of the member, $ADDED that of the one that was added last, $PEER the member's address for others, $LONG(n) stands for n letters, and
// $REPEAT(n){…} for n elements of a list.
import { readFileSync } from 'node:fs';

export type Line = {
  /** `keys.txt:12` */
  readonly place: string;
  readonly text: string;
};

export function readScript(folder: string, file: string): readonly Line[] {
  return readFileSync(`${folder}/${file}`, 'utf8')
    .split('\n')
    .flatMap((line, index) => {
      if (/^\s*(#|$)/.test(line)) return [];
      return choicesOf(line).map((text) => ({ place: `${file}:${index + 1}`, text }));
    });
}

/** `a <b|c>` is `a b` and `a c`. The last choice changes first. */
function choicesOf(line: string): readonly string[] {
  const choice = /<([^<>|]*(?:\|[^<>|]*)+)>/.exec(line);
  if (choice === null) return [line];
  const [whole, all = ''] = choice;
  return all.split('|').flatMap((one) => choicesOf(line.replace(whole, () => one)));
}
