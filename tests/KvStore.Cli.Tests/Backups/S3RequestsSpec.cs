using System.Collections.Concurrent;
using System.Collections.Specialized;
using System.Net;
using System.Reflection;
using System.Text;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using KvStore.Backups.Continuous;
using KvStore.Backups.Full;
using KvStore.Backups.S3;

namespace KvStore.Cli.Backups;

/// <summary>Runs the S3 client against a stub on loopback, for the behavior of Amazon S3 that SeaweedFS lacks.</summary>
public sealed class S3RequestsSpec : IDisposable
{
    private readonly HttpListener _server = new();
    private readonly ConcurrentQueue<(NameValueCollection Headers, NameValueCollection Query)> _requests = [];
    private readonly S3Storage _storage;
    private Action<HttpListenerRequest, HttpListenerResponse> _answer = (_, _) => { };

    public S3RequestsSpec()
    {
        // It stays set, so that the SDK never asks for the machine's role or region.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        var endpoint = $"http://127.0.0.1:{FreePorts.Next()}/";
        _server.Prefixes.Add(endpoint);
        _server.Start();
        _ = Task.Run(Serve);
        _storage = new S3Storage("s3://vault/shop", endpoint, new BasicAWSCredentials("dummy", "dummy"), CancellationToken.None);
    }

    public void Dispose()
    {
        _storage.Dispose();
        _server.Close();
    }

    [Fact]
    public void Every_upload_has_the_checksum_that_Object_Lock_requires()
    {
        var path = Path.GetTempFileName();
        File.WriteAllText(path, "abc");
        _storage.Put("a", [.. "abc"u8]);
        _storage.PutIf("b", [.. "abc"u8], version: null);
        _storage.PutFile("c", path);
        File.Delete(path);

        Assert.Equal(Enumerable.Repeat("kAFQmDzST7DWlj99KOF/cg==", 3), _requests.Select(one => one.Headers["Content-MD5"]));
    }

    [Theory]
    [InlineData(301)]
    [InlineData(400)]
    public void A_bucket_in_another_region_is_found(int status)
    {
        _answer = (request, response) =>
        {
            response.Headers["x-amz-bucket-region"] = "ap-south-2";
            var isRight = request.Headers["Authorization"]!.Contains("/ap-south-2/", StringComparison.Ordinal);
            response.StatusCode = isRight ? 200 : status;
        };

        Assert.NotNull(_storage.Find("a"));
        _storage.Put("a", []);
    }

    [Theory]
    [InlineData("x-amz-storage-class", "GLACIER", true)]
    [InlineData("x-amz-storage-class", "DEEP_ARCHIVE", true)]
    [InlineData("x-amz-archive-status", "ARCHIVE_ACCESS", true)]
    [InlineData("x-amz-storage-class", "GLACIER_IR", false)]
    public void An_object_is_archived_only_if_it_needs_a_retrieval(string header, string value, bool isArchived)
    {
        _answer = (_, response) => response.Headers[header] = value;

        Assert.Equal(isArchived, _storage.Find("a")!.IsArchived);
    }

    [Fact]
    public void Reading_an_archived_object_is_damage_and_not_an_outage()
    {
        _answer = (_, response) =>
        {
            response.StatusCode = 403;
            Write(response, "<Error><Code>InvalidObjectState</Code><Message>Archived</Message></Error>");
        };

        Assert.Equal(StoredObject.Archived, new BackupFolder(_storage).ProblemOf("a", bytes: 1, sha256: "0"));
    }

    [Fact]
    public void A_survey_skips_the_older_logs_without_listing_them()
    {
        _answer = (request, response) =>
        {
            var isFirst = _requests.Count == 1;
            Write(response, $"""
                <ListBucketResult><IsTruncated>{(isFirst ? "true" : "false")}</IsTruncated>
                <NextContinuationToken>more</NextContinuationToken>
                <Contents><Key>shop/logs/000000000{(isFirst ? 1 : 7)}-a</Key><Size>1</Size><StorageClass>GLACIER</StorageClass>
                </Contents></ListBucketResult>
                """);
        };

        Assert.Equal([true, true], _storage.Survey(LogIndex.NamesBefore(7)).Select(found => found.IsArchived));
        Assert.Equal("shop/logs/0000000007", _requests.Last().Query["start-after"]);
    }

    [Theory]
    [InlineData(null, null, "eu-central-1")]
    [InlineData("AWS_PROFILE", "work", "eu-west-3")]
    [InlineData("AWS_DEFAULT_REGION", "us-west-1", "us-west-1")]
    [InlineData("AWS_REGION", "us-west-2", "us-west-2")]
    public void The_region_comes_from_a_variable_or_else_from_the_profile(string? variable, string? value, string region)
    {
        var directory = Directory.CreateTempSubdirectory("kv-test-").FullName;
        var profiles = new SharedCredentialsFile($"{directory}/credentials");
        foreach (var (name, where) in new[] { ("default", "eu-central-1"), ("work", "eu-west-3") })
        {
            var keys = new CredentialProfileOptions { AccessKey = "dummy", SecretKey = "dummy" };
            profiles.RegisterProfile(new CredentialProfile(name, keys) { Region = Amazon.RegionEndpoint.GetBySystemName(where) });
        }
        var found = S3Settings.RegionOf(name => name == variable ? value : null, profiles);
        Directory.Delete(directory, recursive: true);

        Assert.Equal(region, found);
    }

    [Fact]
    public void A_profile_with_single_sign_on_is_used_even_before_a_login_unless_variables_have_keys()
    {
        var directory = Directory.CreateTempSubdirectory("kv-test-").FullName;
        File.WriteAllText($"{directory}/credentials", """
            [default]
            sso_start_url = http://127.0.0.1
            sso_region = eu-west-1
            sso_account_id = 1
            sso_role_name = reader
            """);
        var profiles = new SharedCredentialsFile($"{directory}/credentials");
        var withoutKeys = S3Settings.SingleSignOn(_ => null, profiles);
        var withKeys = S3Settings.SingleSignOn(name => name == "AWS_ACCESS_KEY_ID" ? "dummy" : null, profiles);
        Directory.Delete(directory, recursive: true);

        Assert.IsType<SSOAWSCredentials>(withoutKeys);
        Assert.Null(withKeys);
    }

    [Theory]
    [InlineData("AWSSDK.SSO")]
    [InlineData("AWSSDK.SSOOIDC")]
    [InlineData("AWSSDK.SecurityToken")]
    public void The_assemblies_that_the_SDK_loads_for_a_profile_are_present(string name) => Assert.NotNull(Assembly.Load(name));

    private static void Write(HttpListenerResponse response, string xml)
    {
        var bytes = Encoding.UTF8.GetBytes(xml);
        response.ContentLength64 = bytes.Length;
        response.OutputStream.Write(bytes);
    }

    private async Task Serve()
    {
        while (_server.IsListening)
        {
            var context = await _server.GetContextAsync();
            await context.Request.InputStream.CopyToAsync(Stream.Null);
            _requests.Enqueue((context.Request.Headers, context.Request.QueryString));
            context.Response.ContentLength64 = 0;
            _answer(context.Request, context.Response);
            context.Response.Close();
        }
    }
}
