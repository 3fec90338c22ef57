// Tokens that jose made: some are as they should be, the others have one flaw each.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EncryptJWT, exportSPKI, importJWK, SignJWT, UnsecuredJWT } from 'jose';
import { assertProblem, call, text } from '../../harness/http.mjs';
import { folder, Signer } from '../../harness/jwks.mjs';
import { scenario } from '../../harness/stage.mjs';
import { bearer } from '../../harness/tokens.mjs';

const secret = 'a secret of sixty-four bytes, so that it does for HS512 as well.';
const claims = { sub: '7', sse: { publish: ['news'] } };

const accepted = 'accepted';
const unknownKey = /key .*unknown/;
const wrongSignature = /signature .*invalid$/;
const wrongSecret = /signature .*invalid.*line break/;
const otherAlgorithm = /^token header: alg /;
const extension = /^token header: crit /;
const otherParts = /^token: .*parts/;
const reasons = [unknownKey, wrongSignature, wrongSecret, otherAlgorithm, extension, otherParts];

/** A token by the key of `signer`, with `header` over the header that its tokens have. */
const sign = (signer, header, options) =>
  new SignJWT(claims).setProtectedHeader({ ...signer.header, ...header }).sign(signer.key, options);

/** `token` with the part at `index` of `other`. */
function withPart(token, index, other) {
  const parts = token.split('.');
  parts[index] = other.split('.')[index];
  return parts.join('.');
}

/** What the node's JWKS holds. `rs512` is for RS512 by its `alg`, `encrypting` for no signature by its `use`. */
async function makeSigners() {
  const signers = {
    rsa: await Signer.make('RS256', 'rsa'),
    ec: await Signer.make('ES256', 'ec'),
    ed448: await Signer.make('EdDSA', 'ed448', { crv: 'Ed448' }),
    rs512: await Signer.make('RS256', 'rs512'),
    encrypting: await Signer.make('ES256', 'encrypting'),
  };
  signers.rs512.jwk.alg = 'RS512';
  signers.encrypting.jwk.use = 'enc';
  return signers;
}

/** Rows of a name, a token and what becomes of it. */
async function cases({ rsa, ec, ed448, rs512, encrypting }) {
  const hmac = await Signer.make('HS256', undefined, { secret });
  const pem = await exportSPKI(await importJWK(rsa.jwk));
  const hmacByPem = await Signer.make('HS256', undefined, { secret: pem });
  const stranger = await Signer.make('ES256', 'ec');
  const p384 = await Signer.make('ES384', 'ec');
  const token = await sign(ec);
  const other = await new SignJWT({ sub: '8' }).setProtectedHeader({ ...ec.header, x: 1 }).sign(ec.key);
  const encrypted = new EncryptJWT(claims).setProtectedHeader({ alg: 'dir', enc: 'A256GCM' });
  return [
    ['HS256', await sign(hmac), accepted],
    ['RS256', await sign(rsa), accepted],
    ['ES256', token, accepted],
    ['EdDSA by Ed448', await sign(ed448), accepted],
    ['RS512 by a key for RS512', await sign(rs512, { alg: 'RS512' }), accepted],
    ['a typ, and a member that means nothing', await sign(ec, { typ: 'at+jwt', x: 1 }), accepted],
    ["a stranger's key in the header", await sign(ec, { jwk: stranger.jwk }), accepted],

    ['alg none without a signature', new UnsecuredJWT(claims).encode(), otherAlgorithm],
    ['HS256 by the text of a public key', await sign(hmacByPem), wrongSecret],
    ['HS512 by the secret for HS256', await sign(hmac, { alg: 'HS512' }), unknownKey],
    ['PS256 by a key for RS256', await sign(rsa, { alg: 'PS256' }), unknownKey],
    ['RS256 by a key for RS512', await sign(rs512), unknownKey],
    ['ES384 that names a key for ES256', await sign(p384), unknownKey],
    ['ES256 by a key for encryption', await sign(encrypting), unknownKey],
    ['a stranger that names a known key', await sign(stranger), wrongSignature],
    ['a stranger with its own key in the header', await sign(stranger, { jwk: stranger.jwk }), wrongSignature],
    ['the header of another token', withPart(token, 0, other), wrongSignature],
    ['the claims of another token', withPart(token, 1, other), wrongSignature],
    ['the signature of another token', withPart(token, 2, other), wrongSignature],
    ['crit with b64', await sign(ec, { crit: ['b64'], b64: true }), extension],
    ['crit with an extension', await sign(ec, { crit: ['x'], x: 1 }, { crit: { x: true } }), extension],
    ['an encrypted token', await encrypted.encrypt(Buffer.from(secret).subarray(0, 32)), otherParts],
  ];
}

/** Returns `accepted`, the item of `reasons` that matches the error's detail, or else the detail itself. */
async function outcomeOf(node, token) {
  const answer = await call(node, 'POST', '/publish/news', { body: 'x', headers: { ...text, ...bearer(token) } });
  if (answer.status === 200) return accepted;
  const { detail } = assertProblem(answer, 401, 'unauthenticated');
  return reasons.find((reason) => reason.test(detail)) ?? detail;
}

scenario('a token is accepted if its own key signed it in the algorithm of that key', async (stage) => {
  const signers = await makeSigners();
  const jwks = join(folder(stage), 'jwks.json');
  writeFileSync(jwks, JSON.stringify({ keys: Object.values(signers).map(({ jwk }) => jwk) }));
  const node = await stage.node({ auth: ['jwt'], jwt: { secret, jwks } });
  const outcomes = {};
  const expected = {};
  for (const [name, token, outcome] of await cases(signers)) {
    outcomes[name] = await outcomeOf(node, token);
    expected[name] = outcome;
  }
  assert.deepEqual(outcomes, expected);
});
