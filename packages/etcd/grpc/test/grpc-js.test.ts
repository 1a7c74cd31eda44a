// Tests with @grpc/grpc-js, the client that Node programs use.
import { Client, credentials, status } from '@grpc/grpc-js';
import type { ServiceError } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { GrpcError, grpcStatus } from '../src/index.js';
import { startServer } from './support/server.js';

const identity = (bytes: Buffer): Buffer => bytes;

function createGrpcJsClient(port: number): Client & Disposable {
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  return Object.assign(client, { [Symbol.dispose]: () => client.close() });
}

function callUnary(client: Client, path: string, request: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const deadline = new Date(Date.now() + 30_000);
    client.makeUnaryRequest(
      path,
      identity,
      identity,
      Buffer.from(request),
      { deadline },
      (error, response) => (error === null ? resolve(String(response)) : reject(error)),
    );
  });
}

it('serves concurrent unary calls to synchronous and asynchronous methods', async () => {
  await using server = await startServer({
    '/s.S/Echo': { unary: (request) => request },
    '/s.S/Late': { unary: (request) => Promise.resolve(request) },
  });
  using client = createGrpcJsClient(server.port);

  const requests = Array.from({ length: 300 }, (_, index) => `request ${index}`);
  const responses = await Promise.all(
    requests.map((request, index) =>
      callUnary(client, index % 3 === 0 ? '/s.S/Late' : '/s.S/Echo', request),
    ),
  );

  expect(responses).toEqual(requests);
});

it('delivers a GrpcError to the client as a ServiceError', async () => {
  await using server = await startServer({
    '/s.S/Fail': {
      unary() {
        throw new GrpcError(grpcStatus.invalidArgument, 'etcdserver: key is not provided');
      },
    },
  });
  using client = createGrpcJsClient(server.port);

  const error = await callUnary(client, '/s.S/Fail', '').catch((thrown: unknown) => thrown);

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
  using client = createGrpcJsClient(server.port);

  const chat = client.makeBidiStreamRequest('/s.S/Chat', identity, identity);
  const responses: string[] = [];
  const finalStatus = new Promise((resolve) => chat.on('status', resolve));
  chat.on('data', (response: Buffer) => {
    responses.push(response.toString());
    if (responses.length < 3) chat.write(Buffer.from(String(responses.length)));
    else chat.end();
  });
  chat.write(Buffer.from('0'));

  expect(await finalStatus).toMatchObject({ code: status.OK });
  expect(responses).toEqual(['not 0', 'not 1', 'not 2']);
});
