import { cookies } from 'next/headers';

export async function POST(request: Request) {
  const form = await request.formData();
  (await cookies()).set('name', String(form.get('name')), { httpOnly: true, sameSite: 'lax' });
  return new Response(null, { status: 303, headers: { Location: '/' } });
}
