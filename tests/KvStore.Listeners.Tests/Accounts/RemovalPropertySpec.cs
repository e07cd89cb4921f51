using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Event;
using KvStore.Core.Accounts;
using KvStore.Core.Identity;
using KvStore.Core.Placement;
using KvStore.DynamoDb.Server.Logins;
using KvStore.Node.Accounts;
using KvStore.Ports.Web;
using KvStore.Storage.Vfs;
using KvStore.Wire;
using Microsoft.AspNetCore.Http;

namespace KvStore.Listeners.Tests.Accounts;

/// <summary>
/// Takes random accounts apart, and after each step logs in with every credential that there has been. The Redis, console and
/// remoting ports pass credentials straight to the authenticator; the HTTP and DynamoDB ports add rules of their own.
/// </summary>
public sealed class RemovalPropertySpec(OpenDefaultSpec.OpenNode node) : IClassFixture<OpenDefaultSpec.OpenNode>
{
    private const string Secret = "the secret of the cluster";

    private static readonly string[] Names = ["default", "a", "b"];
    private static readonly X509Certificate2?[] Certificates = [null, .. Names.Select(CertificateOf)];

    private readonly InstantScheduler _time = new();

    [Fact]
    public async Task No_removal_gives_any_client_a_right_at_any_port()
    {
        var removals = 0;
        for (var seed = 0; seed < 30; seed++)
        {
            var random = new Random(seed);
            var first = Names.Where(_ => random.Next(3) > 0).Select(name => AccountOf(name, random));
            var ring = node.Node.Ring.Next(accounts: new AccountCatalogue(first, []));
            var audit = new AuditLog(new MemoryFileSystem(), "/audit", _time, NoLogger.Instance);
            var accounts = new Authenticator(DefaultAccountMode.Auto, Secret, _time, audit);
            accounts.OnConfirmed();
            var before = await Granted(accounts, ring);
            for (var step = 0; step < 12; step++)
            {
                var change = Removal(ring.Accounts, random);
                if (RingSteps.ChangeAccounts(ring, change, out var next) is not null || next!.Accounts.IsSameAs(ring.Accounts))
                    continue;
                ring = WireCodec.DecodeRing(WireCodec.EncodeRing(next));
                var after = await Granted(accounts, ring);
                Assert.True(after.IsSubsetOf(before), $"seed {seed}, step {step}: {after.Except(before).FirstOrDefault()}");
                before = after;
                removals++;
            }
        }
        Assert.InRange(removals, 30, int.MaxValue);
    }

    private static X509Certificate2 CertificateOf(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(100));
    }

    private static Account AccountOf(string name, Random random)
    {
        var key = AccessKey.Of(AccessKey.IdPrefix + name, name, Secret, new byte[AccessKey.NonceBytes], createdAt: 0);
        var some = new PatternSet(["a*", "b*"]);
        return new Account(name, random.Next(2) == 0 ? Rights.All : new Rights((Role)random.Next(1, 3), some, some, some))
        {
            Passwords = random.Next(3) > 0 ? [AccountsFixture.HashOf(name)] : [],
            CertificateNames = random.Next(3) > 0 ? [name] : [],
            AccessKeys = random.Next(2) > 0 ? [key] : [],
        };
    }

    private static AccountChange Removal(AccountCatalogue catalogue, Random random)
    {
        var account = catalogue.All.ElementAt(random.Next(catalogue.All.Count()));
        var rights = account.Rights;
        var less = random.Next(10) switch
        {
            < 2 => account with { Passwords = [] },
            < 4 => account with { CertificateNames = [] },
            < 6 => account with { AccessKeys = [] },
            6 => account with { Rights = rights with { Buckets = Fewer(rights.Buckets) } },
            7 => account with { Rights = rights with { Keys = Fewer(rights.Keys) } },
            8 => account with { Rights = rights with { Channels = Fewer(rights.Channels) } },
            _ => account with { IsEnabled = false },
        };
        return random.Next(6) switch
        {
            0 => new AccountChange.Drop([account.Name]),
            1 => new AccountChange.Restore(new AccountCatalogue([less], [])),
            _ => new AccountChange.Alter(account.Name, _ => less),
        };

        PatternSet Fewer(PatternSet set) => new(set.Patterns.Skip(random.Next(1, 3)));
    }

    private static IEnumerable<string> Allowed(Rights rights) =>
        from role in Enum.GetValues<Role>()
        from name in Names
        from right in (ValueTuple<string, bool>[])
        [
            ("bucket", rights.Allows(Access.InBucket(role, BucketName.Create(name)))),
            ("key", rights.Allows(Access.ToKey(role, BucketName.Create("b"), Encoding.UTF8.GetBytes(name)))),
            ("channel", rights.Allows(Access.ToChannel(role, Encoding.UTF8.GetBytes(name)))),
        ]
        where right.Item2
        select $"{role} {right.Item1} {name}";

    private static IEnumerable<(string Client, Task<LoginResult> Result)> Logins(Authenticator accounts, Caller caller)
    {
        yield return ("no password", accounts.LogIn(caller).AsTask());
        yield return ("HTTP", Http(accounts, caller, user: null));
        yield return ("DynamoDB", WithoutKey(accounts, caller));
        foreach (var name in Names)
        {
            yield return ($"password of {name}", accounts.LogIn(caller, name, Encoding.UTF8.GetBytes(name)).AsTask());
            yield return ($"HTTP as {name}", Http(accounts, caller, name));
            yield return ($"key of {name}", accounts.LogIn(caller, AccessKey.IdPrefix + name, secret => secret == name).AsTask());
        }
    }

    private static Task<LoginResult> Http(Authenticator accounts, Caller caller, string? user)
    {
        var context = new DefaultHttpContext { Connection = { ClientCertificate = caller.Certificate } };
        if (user is not null)
            context.Request.Headers.Authorization = $"{new BasicCredentials(user, Encoding.UTF8.GetBytes(user)).ToHeader()}";
        return new HttpLogins(accounts, new LoginPort("http", password: "")).LogIn(context).AsTask();
    }

    private static async Task<LoginResult> WithoutKey(Authenticator accounts, Caller caller)
    {
        var request = new DefaultHttpContext().Request;
        var login = default(Login);
        request.Headers.Authorization = "AWS4-HMAC-SHA256 Credential=local/day, SignedHeaders=host, Signature=0";
        request.Headers.Date = "today";
        var signature = new RequestSignature(request);
        var refusal = await Record.ExceptionAsync(
            async () => login = await new RequestLogins(accounts, TimeProvider.System).Begin(caller, signature));
        Assert.IsNotAssignableFrom<SystemException>(refusal);
        return new LoginResult(login);
    }

    /// <summary>Returns one line for each right of each client.</summary>
    private static async Task<HashSet<string>> Granted(Authenticator accounts, Ring ring)
    {
        accounts.OnCatalogue(ring.Accounts);
        var granted = new HashSet<string>();
        foreach (var certificate in Certificates)
        {
            var caller = new Caller(new LoginPort("open", ""), new IPEndPoint(IPAddress.Loopback, 1), certificate);
            foreach (var (client, result) in Logins(accounts, caller))
            {
                if ((await result).Login is { } login)
                    granted.UnionWith(Allowed(login.Rights).Select(right => $"{client} {certificate?.Subject}: {right}"));
            }
        }
        return granted;
    }
}
