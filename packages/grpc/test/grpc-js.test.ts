// Tests with @grpc/grpc-js, the client that Node programs use.
import { Client, credentials, status } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { GrpcError, grpcStatus } from '../src/index.js';
import { startServer } from './support/server.js';

const asIs = (bytes: Buffer): Buffer => bytes;

function grpcJsClient(port: number): Client & Disposable {
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  return Object.assign(client, { [Symbol.dispose]: () => client.close() });
}

function unary(client: Client, path: string, request: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const deadline = new Date(Date.now() + 30_000);
    client.makeUnaryRequest(path, asIs, asIs, Buffer.from(request), { deadline }, (error, answer) =>
      error === null ? resolve(String(answer)) : reject(error),
    );
  });
}

it('serves concurrent unary calls to synchronous and asynchronous methods', async () => {
  await using server = await startServer({
    '/s.S/Echo': { unary: (request) => request },
    '/s.S/Late': { unary: (request) => Promise.resolve(request) },
  });
  using client = grpcJsClient(server.port);

  const requests = Array.from({ length: 300 }, (_, index) => `request ${index}`);
  const answers = await Promise.all(
    requests.map((request, index) =>
      unary(client, index % 3 === 0 ? '/s.S/Late' : '/s.S/Echo', request),
    ),
  );

  expect(answers).toEqual(requests);
});

it('delivers a GrpcError to the client as a ServiceError', async () => {
  await using server = await startServer({
    '/s.S/Fail': {
      unary() {
        throw new GrpcError(grpcStatus.invalidArgument, 'etcdserver: key is not provided');
      },
    },
  });
  using client = grpcJsClient(server.port);

  const error = await unary(client, '/s.S/Fail', '').catch((thrown: unknown) => thrown);

  const { code, details } = error as ServiceError;
  expect([code, details]).toEqual([status.INVALID_ARGUMENT, 'etcdserver: key is not provided']);
});

it('streams messages in both directions until both sides end', async () => {
  await using server = await startServer({
    '/s.S/Chat': {
      stream(call) {
        call.onMessage = (message) => void call.send(Buffer.from(`not ${message.toString()}`));
        call.onHalfClose = () => call.end();
      },
    },
  });
  using client = grpcJsClient(server.port);

  const chat = client.makeBidiStreamRequest('/s.S/Chat', asIs, asIs);
  const answers: string[] = [];
  const ended = new Promise((resolve) => chat.on('status', resolve));
  chat.on('data', (answer: Buffer) => {
    answers.push(answer.toString());
    if (answers.length < 3) chat.write(Buffer.from(String(answers.length)));
    else chat.end();
  });
  chat.write(Buffer.from('0'));

  expect(await ended).toMatchObject({ code: status.OK });
  expect(answers).toEqual(['not 0', 'not 1', 'not 2']);
});
