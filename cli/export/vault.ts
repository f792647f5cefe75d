/** Files in the format of Ansible Vault 1.1 ("Format of files encrypted with Ansible Vault" in Ansible's documentation). */
import { createCipheriv, createHmac, pbkdf2Sync, randomBytes } from "node:crypto";

const ITERATIONS = 10_000;
const BLOCK_BYTES = 16;

export function encryptForVault(content: Buffer, password: string): string {
    const salt = randomBytes(32);
    const keys = pbkdf2Sync(password, salt, ITERATIONS, 80, "sha256");
    const cipher = createCipheriv("aes-256-ctr", keys.subarray(0, 32), keys.subarray(64));
    // Counter mode needs no padding, but the format has it.
    const padding = BLOCK_BYTES - (content.length % BLOCK_BYTES);
    const encrypted = cipher.update(Buffer.concat([content, Buffer.alloc(padding, padding)]));
    const signature = createHmac("sha256", keys.subarray(32, 64)).update(encrypted).digest();
    const payload = [salt, signature, encrypted].map((part) => part.toString("hex")).join("\n");
    return `$ANSIBLE_VAULT;1.1;AES256\n${Buffer.from(payload)
        .toString("hex")
        .replace(/.{1,80}/g, "$&\n")}`;
}
