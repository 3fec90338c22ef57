import { cookies } from 'next/headers';

// A mock login that trusts the name in a cookie. Replace it with your authentication library.
export async function currentUser(): Promise<string | undefined> {
  const name = (await cookies()).get('name')?.value;
  // The name becomes part of a channel pattern, so it must not contain "/" or "*".
  return name?.match(/^[a-z]{1,32}$/i)?.[0];
}
