using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;

namespace KvStore.Backups.S3;

/// <summary>Configures the S3 client from the variables and the profile, as the AWS CLI would.</summary>
internal static class S3Settings
{
    public static string? Variable(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>Returns null if neither a variable nor the profile names a region.</summary>
    public static string? RegionOf(Func<string, string?> variable, ICredentialProfileSource profiles)
    {
        if ((variable("AWS_REGION") ?? variable("AWS_DEFAULT_REGION")) is { } region) return region;
        return ProfileOf(variable, profiles)?.Region?.SystemName;
    }

    /// <summary>
    /// Returns the credentials of a profile with single sign-on, or null if they come from elsewhere. Before the first login, the
    /// SDK would skip such a profile, and use the machine's role, which is another identity.
    /// </summary>
    public static AWSCredentials? SingleSignOn(Func<string, string?> variable, ICredentialProfileSource profiles)
    {
        var hasPriorSource = (variable("AWS_ACCESS_KEY_ID") ?? variable("AWS_WEB_IDENTITY_TOKEN_FILE")) is not null;
        if (hasPriorSource || ProfileOf(variable, profiles) is not { Options.SsoAccountId: not null } profile) return null;
        return AWSCredentialsFactory.TryGetAWSCredentials(profile, profiles, out var credentials) ? credentials : null;
    }

    /// <param name="endpoint">The server's URL, or null for the one that the SDK is configured with.</param>
    /// <param name="region">Null for the one that is configured.</param>
    public static AmazonS3Config ConfigOf(string? endpoint, string? region)
    {
        // Compatible stores reject the newer checksums. Uploads have their MD5 and SHA-256, and readers check our own.
        var config = new AmazonS3Config { ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED };
        if (Variable("AWS_REQUEST_CHECKSUM_CALCULATION") is null)
            config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        region ??= RegionOf(Variable, new CredentialProfileStoreChain());
        if ((endpoint ?? config.ServiceURL) is { Length: > 0 } url)
        {
            config.ServiceURL = url;
            config.ForcePathStyle = true;
            config.AuthenticationRegion = region ?? "us-east-1";
        }
        else if (region is not null)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }
        return config;
    }

    private static CredentialProfile? ProfileOf(Func<string, string?> variable, ICredentialProfileSource profiles) =>
        profiles.TryGetProfile(variable("AWS_PROFILE") ?? "default", out var profile) ? profile : null;
}
