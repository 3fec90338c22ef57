// Any number of authenticated users, who may publish and subscribe everywhere.
import { SignJWT } from 'jose';
import { bearer } from './tokens.mjs';

const secret = 'a secret of at least 32 bytes for the tests';

/** The configuration of a node that accepts these users. */
export const usersConfig = { auth: ['jwt'], jwt: { secret } };

/** Returns the request headers of the user `name`. @param {string} name */
export async function headersOf(name) {
  const token = new SignJWT({ sub: name, sse: { publish: ['*'], subscribe: ['*'], admin: ['*'] } });
  return bearer(
    await token.setProtectedHeader({ alg: 'HS256' }).setIssuedAt().setExpirationTime('1h').sign(Buffer.from(secret)),
  );
}
