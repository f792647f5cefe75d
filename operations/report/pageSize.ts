/** GitHub accepts 65,536 characters in a comment, GitLab a million. */
export const defaultMaxBytes = 60_000;
