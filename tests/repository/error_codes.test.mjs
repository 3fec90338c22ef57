// The source, the manual and the OpenAPI document list the same error codes.
import assert from 'node:assert/strict';
import test from 'node:test';
import { documentedCodes } from '../harness/error_codes.mjs';
import { product, read } from './sources.mjs';

const kTable = 'core/http/problem.h';
const kDefinition = /ProblemCode\s*\w*[{(](\d+), "([^"]*)"/g;
const defined = [...read(kTable).matchAll(kDefinition)].map(([, status, code]) => [code, Number(status)]);

test('the manual lists every error code with its status', () => {
  assert.ok(defined.length > 0);
  assert.deepEqual([...documentedCodes], defined);
});

test('the OpenAPI document lists every error code', () => {
  const { ErrorCode } = JSON.parse(read('core/web/openapi.json')).components.schemas;
  assert.deepEqual(
    ErrorCode['x-extensible-enum'],
    defined.map(([code]) => code),
  );
});

test('no error code is defined outside the table', () => {
  assert.deepEqual(
    product.filter((path) => read(path).match(kDefinition)),
    [kTable],
  );
});
