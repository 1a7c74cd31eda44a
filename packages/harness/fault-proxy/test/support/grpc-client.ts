// A v3 API test client based on @grpc/grpc-js, the gRPC library that Node applications use.
import { Client, Metadata, credentials } from '@grpc/grpc-js';
import type {
  ChannelCredentials,
  ClientDuplexStream,
  ServiceError,
  StatusObject,
} from '@grpc/grpc-js';
import { rpcs } from '@corral/v3-protocol';
import type { MessageOf, MessageType, RpcName, Sparse } from '@corral/v3-protocol';
import { systemClock } from '@corral/kit';

type RequestOf<Name extends RpcName> = Sparse<MessageOf<(typeof rpcs)[Name]['request']>>;
type ResponseOf<Name extends RpcName> = MessageOf<(typeof rpcs)[Name]['response']>;
type RpcTypes = { readonly request: MessageType<object>; readonly response: MessageType<object> };

export type BidiCall<Name extends RpcName> = {
  send(request: RequestOf<Name>): void;
  readonly responses: readonly ResponseOf<Name>[];
  readonly ended: Promise<StatusObject>;
  readonly stream: ClientDuplexStream<object, object>;
};

export class GrpcClient {
  readonly #client: Client;

  constructor(
    url: string,
    tls?: { readonly ca: string; readonly cert?: string; readonly key?: string },
  ) {
    const options = {
      // Give each client its own connection.
      'grpc.use_local_subchannel_pool': 1,
      // grpc-js would pass an IP address as the TLS server name, which Node 26 rejects.
      ...(tls && { 'grpc.ssl_target_name_override': 'localhost' }),
    };
    this.#client = new Client(
      new URL(url).host,
      tls === undefined ? credentials.createInsecure() : createTlsCredentials(tls),
      options,
    );
  }

  call<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    metadata = new Metadata(),
  ): Promise<ResponseOf<Name>> {
    const { encode, decode } = getCodec(name);
    return new Promise((resolve, reject) => {
      const onResponse = (error: ServiceError | null, response?: object): void => {
        if (error === null) resolve(response as ResponseOf<Name>);
        else reject(error);
      };
      const options = { deadline: Date.now() + 20_000 };
      const { path } = rpcs[name];
      this.#client.makeUnaryRequest(path, encode, decode, request, metadata, options, onResponse);
    });
  }

  open<Name extends RpcName>(name: Name, metadata = new Metadata()): BidiCall<Name> {
    const { encode, decode } = getCodec(name);
    const stream = this.#client.makeBidiStreamRequest(rpcs[name].path, encode, decode, metadata);
    const responses: ResponseOf<Name>[] = [];
    stream.on('data', (message: object) => void responses.push(message as ResponseOf<Name>));
    stream.on('error', () => undefined);
    const ended = new Promise<StatusObject>((resolve) => stream.on('status', resolve));
    return { send: (request) => void stream.write(request), responses, ended, stream };
  }

  close(): void {
    this.#client.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function createTlsCredentials({
  ca,
  cert,
  key,
}: {
  ca: string;
  cert?: string;
  key?: string;
}): ChannelCredentials {
  const [keyBytes, certBytes] = [key, cert].map((pem) =>
    pem === undefined ? null : Buffer.from(pem),
  );
  return credentials.createSsl(Buffer.from(ca), keyBytes, certBytes);
}

function getCodec(name: RpcName): {
  encode: (message: object) => Buffer;
  decode: (bytes: Buffer) => object;
} {
  const { request, response } = rpcs[name] as unknown as RpcTypes;
  return {
    encode: (message) => request.encode(message),
    decode: (bytes) => response.decode(bytes),
  };
}

export async function waitUntil(condition: () => boolean): Promise<void> {
  while (!condition()) await systemClock.sleep(2);
}
