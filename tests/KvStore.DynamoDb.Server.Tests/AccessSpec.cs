using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Amazon.DynamoDBv2;
using Amazon.Runtime;
using KvStore.Core.Accounts;
using KvStore.Node.Accounts;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>Signatures, as the AWS SDKs compute them, and the accounts as which requests log in.</summary>
[Collection(nameof(PortNode))]
public sealed class AccessSpec(PortNode node) : IDisposable
{
    private const string Secret = TestAccounts.Secret, Unrecognized = "UnrecognizedClientException";

    private static readonly Account WithKey = TestAccounts.WithKey("full", Rights.All);

    private readonly DynamoDbMetrics _metrics = new();
    private readonly BareHost _guard = new();
    private readonly Authenticator _accounts = TestAccounts.New(node);

    static AccessSpec() => Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    [Theory]
    [InlineData("us-east-1", "")]
    [InlineData("localhost", "a/prefix/")]
    public async Task A_signature_of_the_SDK_is_accepted_for_any_region_and_path(string region, string path) =>
        Assert.Null(await ErrorOf($"{(await Serve(WithKey)).Address}{path}", "full", Secret, region));

    [Theory]
    [InlineData("full", "wrong", "InvalidSignatureException", 1, "full: wrong signature")]
    [InlineData("stranger", Secret, Unrecognized, 0, "(unknown): no such access key")]
    public async Task A_wrong_key_is_refused_and_audited_and_an_unknown_one_before_its_body_is_read(
        string id, string secret, string error, int bodies, string audited)
    {
        Assert.Equal(error, await ErrorOf($"{(await Serve(WithKey)).Address}", id, secret));
        Assert.Equal(bodies, _guard.BodiesRead);
        var entry = Assert.Single(await _accounts.Audit.Read(10, _ => true));
        Assert.Equal(("dynamodb", "login", audited), (entry.Port, entry.Action, $"{entry.Account}: {entry.Detail}"));
    }

    [Theory]
    [InlineData("", 200, "")]
    [InlineData("body", 400, "does not match")]
    [InlineData("operation", 400, "does not match")]
    [InlineData("unsigned operation", 400, "'x-amz-target' must be a 'SignedHeader'")]
    [InlineData("late", 400,
    "Signature expired: 20250101T000000Z is now earlier than 20250101T000100Z (20250101T001600Z - 15 min.)")]
    [InlineData("early", 400, "Signature not yet current")]
    public async Task A_signed_request_cannot_be_altered_or_sent_at_another_time(string change, int status, string expected)
    {
        // botocore computed this signature.
        const string Authorization = "AWS4-HMAC-SHA256 Credential=full/20250101/us-east-1/dynamodb/aws4_request, "
            + "SignedHeaders=host;x-amz-date;x-amz-target, Signature="
            + "5a1be1e46781092ea955525c1d375f393103f982523242e459571f3249e46770";
        var port = await Serve(WithKey, clock: new TestAccounts.Clock(change switch { "late" => 16, "early" => -16, _ => 14 }));
        var answer = await port.Send(
            change == "operation" ? "DescribeLimits" : "ListTables", change == "body" ? "{ }" : "{}", request =>
        {
            request.Headers.Host = "localhost:8000";
            request.Headers.Remove("Authorization");
            request.Headers.TryAddWithoutValidation(
                "Authorization",
                change == "unsigned operation"
                    ? Authorization.Replace(";x-amz-target", "", StringComparison.Ordinal) : Authorization);
        });
        Assert.Equal(status, answer.Status);
        Assert.Contains(expected, answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_key_of_a_disabled_account_is_refused() =>
        Assert.Equal(Unrecognized, await ErrorOf($"{(await Serve(WithKey with { IsEnabled = false })).Address}", "full", Secret));

    [Fact]
    public async Task A_request_without_a_key_has_the_rights_of_default_while_that_needs_no_login()
    {
        var port = await Serve(Account.Default with { Rights = Rights.Of(Role.Read) });
        await port.Do("ListTables", "{}");
        Assert.StartsWith("AccessDenied", await port.Refuse("DeleteTable", "{'TableName':'any'}"), StringComparison.Ordinal);
        var password = PasswordHash.Of("password"u8, new byte[PasswordHash.SaltBytes], createdAt: 0, iterations: 1);
        Account[] closed = [Account.Default with { IsEnabled = false }, Account.Default with { Passwords = [password] }];
        foreach (var account in closed)
        {
            _accounts.OnCatalogue(new AccountCatalogue([account], []));
            Assert.StartsWith(Unrecognized, await port.Refuse("ListTables", "{}"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_removed_key_does_not_become_default_although_it_was_the_last()
    {
        var id = $"{AccessKey.IdPrefix}LAST";
        var port = await Serve(TestAccounts.WithKey(id, Rights.Of(Role.Read)));
        Assert.Null(await ErrorOf($"{port.Address}", id, Secret));
        _accounts.OnCatalogue(AccountCatalogue.Empty);
        Assert.Equal(Unrecognized, await ErrorOf($"{port.Address}", id, Secret));
        await port.Do("ListTables", "{}");
    }

    [Theory]
    [InlineData("app", "AccessDeniedException: User: arn:aws:iam::000000000000:user/shop ")]
    [InlineData("nameless", Unrecognized)]
    public async Task A_certificate_logs_in_without_a_key_only_if_an_account_has_its_name(string name, string expected)
    {
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
        _guard.Caller = _guard.Caller with { Certificate = certificate };
        var port = await Serve(TestAccounts.WithKey("shop", Rights.Of(Role.Read)) with { CertificateNames = ["app"] });
        Assert.StartsWith(expected, await port.Refuse("DeleteTable", "{'TableName':'any'}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_with_a_password_serves_a_key_from_its_creation_until_its_removal()
    {
        var own = new PortNode(httpPassword: "password");
        await own.InitializeAsync();
        try
        {
            const string Keys = "/v1/accounts/default/access-keys";
            Assert.StartsWith(Unrecognized, await own.Port.Refuse("ListTables", "{}"), StringComparison.Ordinal);
            var key = await Administer(own, HttpMethod.Post, Keys);
            var id = (string)key["access_key_id"]!;
            var secret = (string)key["secret_access_key"]!;
            Assert.Null(await ErrorOf($"{own.Port.Address}", id, secret));
            await Administer(own, HttpMethod.Delete, $"{Keys}/{id}");
            Assert.Equal(Unrecognized, await ErrorOf($"{own.Port.Address}", id, secret));
            var failures = await own.Node.Accounts.Audit.Read(10, entry => entry.Port == "dynamodb");
            Assert.Equal(2, failures.Count(entry => entry.Address.StartsWith("127.0.0.1:", StringComparison.Ordinal)));
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    public void Dispose() => _metrics.Dispose();

    private static async Task<JsonNode> Administer(PortNode own, HttpMethod method, string path)
    {
        var answer = await own.HttpEndpoint.Send(request =>
        {
            request.Method = method;
            request.RequestUri = new Uri(own.HttpEndpoint.Address, path);
            request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String("default:password"u8));
        });
        Assert.True(answer.Status is >= 200 and < 300, answer.Body);
        return answer.Json;
    }

    /// <summary>Returns the error code of the SDK's ListTables, or null.</summary>
    private static async Task<string?> ErrorOf(string endpoint, string id, string secret, string region = "us-east-1")
    {
        using var client = new AmazonDynamoDBClient(
            new BasicAWSCredentials(id, secret),
            new AmazonDynamoDBConfig { ServiceURL = endpoint, AuthenticationRegion = region, MaxErrorRetry = 0 });
        var failure = await Record.ExceptionAsync(() => client.ListTablesAsync());
        return failure is null ? null : Assert.IsType<AmazonDynamoDBException>(failure).ErrorCode;
    }

    private Task<Endpoint> Serve(Account account, TimeProvider? clock = null)
    {
        _accounts.OnCatalogue(new AccountCatalogue([account], []));
        return node.Serve(new DynamoDbApi(
            node.Node.OpenTables(waitsForIndexes: false), _accounts, _guard, node.Node.RequestMemory, _metrics,
            clock ?? TimeProvider.System));
    }
}
