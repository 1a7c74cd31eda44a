// A v3 API test client based on @grpc/grpc-js, the gRPC library that Node applications use.
import { Client, Metadata, credentials } from '@grpc/grpc-js';
import type {
  ChannelCredentials,
  ClientDuplexStream,
  ServiceError,
  StatusObject,
} from '@grpc/grpc-js';
import { rpcs } from '@corral/etcd3';
import type { MessageOf, MessageType, RpcName, Sparse } from '@corral/etcd3';
import { systemClock } from '@corral/kit';

type RequestOf<Name extends RpcName> = Sparse<MessageOf<(typeof rpcs)[Name]['request']>>;
type ResponseOf<Name extends RpcName> = MessageOf<(typeof rpcs)[Name]['response']>;
type Types = { readonly request: MessageType<object>; readonly response: MessageType<object> };

export type Chat<Name extends RpcName> = {
  send(request: RequestOf<Name>): void;
  /** The responses received so far. */
  readonly got: readonly ResponseOf<Name>[];
  readonly ended: Promise<StatusObject>;
  readonly stream: ClientDuplexStream<object, object>;
};

export class GrpcClient {
  readonly #client: Client;

  /** Uses TLS if `tls` is given (in PEM format). */
  constructor(
    url: string,
    tls?: { readonly ca: string; readonly cert?: string; readonly key?: string },
  ) {
    // Give each client its own connection.
    const options = { 'grpc.use_local_subchannel_pool': 1 };
    this.#client = new Client(
      new URL(url).host,
      tls === undefined ? credentials.createInsecure() : secured(tls),
      options,
    );
  }

  call<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    metadata = new Metadata(),
  ): Promise<ResponseOf<Name>> {
    const { encode, decode } = codecOf(name);
    return new Promise((resolve, reject) => {
      const onAnswer = (error: ServiceError | null, answer?: object): void => {
        if (error === null) resolve(answer as ResponseOf<Name>);
        else reject(error);
      };
      const options = { deadline: Date.now() + 20_000 };
      const { path } = rpcs[name];
      this.#client.makeUnaryRequest(path, encode, decode, request, metadata, options, onAnswer);
    });
  }

  open<Name extends RpcName>(name: Name, metadata = new Metadata()): Chat<Name> {
    const { encode, decode } = codecOf(name);
    const stream = this.#client.makeBidiStreamRequest(rpcs[name].path, encode, decode, metadata);
    const got: ResponseOf<Name>[] = [];
    stream.on('data', (message: object) => void got.push(message as ResponseOf<Name>));
    stream.on('error', () => undefined);
    const ended = new Promise<StatusObject>((resolve) => stream.on('status', resolve));
    return { send: (request) => void stream.write(request), got, ended, stream };
  }

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function secured({
  ca,
  cert,
  key,
}: {
  ca: string;
  cert?: string;
  key?: string;
}): ChannelCredentials {
  const [one, other] = [key, cert].map((pem) => (pem === undefined ? null : Buffer.from(pem)));
  return credentials.createSsl(Buffer.from(ca), one, other);
}

function codecOf(name: RpcName): {
  encode: (message: object) => Buffer;
  decode: (bytes: Buffer) => object;
} {
  const { request, response } = rpcs[name] as unknown as Types;
  return {
    encode: (message) => request.encode(message),
    decode: (bytes) => response.decode(bytes),
  };
}

export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await systemClock.sleep(2);
}
