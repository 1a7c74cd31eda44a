// A small DNS server on 127.0.0.1 that answers SRV, A and PTR queries (RFC 1035, RFC 2782).
import { createSocket } from 'node:dgram';
import { once } from 'node:events';

type DnsRecords = {
  /** `_service._tcp.domain` to its targets. */
  readonly srv?: Readonly<Record<string, readonly { name: string; port: number }[]>>;
  /** Host name to IPv4 address. */
  readonly a?: Readonly<Record<string, string>>;
  /** IPv4 address to host name. */
  readonly ptr?: Readonly<Record<string, string>>;
};

const recordTypes = { a: 1, ptr: 12, srv: 33 };
const nxDomainCode = 3;

export async function startDns(
  records: DnsRecords,
  port = 0,
): Promise<AsyncDisposable & { readonly server: string }> {
  const socket = createSocket('udp4');
  socket.on('message', (query, { port, address }) => {
    socket.send(buildResponse(query, records), port, address);
  });
  socket.bind(port, '127.0.0.1');
  await once(socket, 'listening');
  return {
    server: `127.0.0.1:${socket.address().port}`,
    async [Symbol.asyncDispose]() {
      const closed = once(socket, 'close');
      socket.close();
      await closed;
    },
  };
}

function buildResponse(query: Buffer, { srv = {}, a = {}, ptr = {} }: DnsRecords): Buffer {
  let end = 12;
  const labels: string[] = [];
  for (;;) {
    const length = query[end] ?? 0;
    end += 1;
    if (length === 0) break;
    labels.push(query.toString('latin1', end, end + length));
    end += length;
  }
  const name = labels.join('.').toLowerCase();
  const type = query.readUInt16BE(end);
  const ip = name.replace('.in-addr.arpa', '').split('.').reverse().join('.');
  const data =
    type === recordTypes.srv
      ? (srv[name] ?? []).map(({ name: target, port }) => {
          return Buffer.concat([encodeUint16s(0, 0, port), encodeName(target)]);
        })
      : type === recordTypes.a && a[name] !== undefined
        ? [Buffer.from(a[name].split('.').map(Number))]
        : type === recordTypes.ptr && ptr[ip] !== undefined
          ? [encodeName(ptr[ip])]
          : [];
  const nameExists = srv[name] !== undefined || a[name] !== undefined || ptr[ip] !== undefined;
  const headerAndQuestion = Buffer.concat([
    query.subarray(0, 2),
    encodeUint16s(0x8580 | (nameExists ? 0 : nxDomainCode), 1, data.length, 0, 0),
    query.subarray(12, end + 4),
  ]);
  // Each answer points back to the name in the question.
  const answers = data.map((bytes) =>
    Buffer.concat([encodeUint16s(0xc00c, type, 1, 0, 60, bytes.length), bytes]),
  );
  return Buffer.concat([headerAndQuestion, ...answers]);
}

function encodeUint16s(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(2 * values.length);
  for (const [i, value] of values.entries()) bytes.writeUInt16BE(value, 2 * i);
  return bytes;
}

function encodeName(name: string): Buffer {
  const labels = name.split('.').filter((label) => label !== '');
  return Buffer.concat([
    ...labels.map((label) => Buffer.from([label.length, ...Buffer.from(label, 'latin1')])),
    Buffer.from([0]),
  ]);
}
