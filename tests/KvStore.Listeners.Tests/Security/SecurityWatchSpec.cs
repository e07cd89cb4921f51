using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Akka.Event;
using Akka.TestKit;
using Akka.TestKit.Configs;
using KvStore.Node.Settings;
using KvStore.Ports.Settings;

namespace KvStore.Listeners.Tests.Security;

/// <summary>Tests the repeated warnings about weak security.</summary>
public sealed class SecurityWatchSpec : ActorSpec
{
    public SecurityWatchSpec() : base(TestConfigs.TestSchedulerConfig)
    {
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        Sys.EventStream.Subscribe(TestActor, typeof(Error));
    }

    [Fact]
    public void An_insecure_listener_is_logged_at_once_and_every_minute()
    {
        Sys.ActorOf(SecurityWatchActor.Props(Listeners("kv-store.listeners { insecure = on, resp.host = 0.0.0.0 }"), () => null));
        for (var minute = 0; minute < 3; minute++)
        {
            ExpectLogged<Warning>("(kv-store.listeners.insecure = on): kv-store.listeners.resp (0.0.0.0:6380): no TLS");
            Advance(TimeSpan.FromMinutes(1));
        }
    }

    [Theory]
    [InlineData(29)]
    [InlineData(1)]
    public void A_certificate_that_is_about_to_expire_is_logged_at_once_and_every_day(int daysLeft)
    {
        var tls = Tls(daysLeft);
        Sys.ActorOf(SecurityWatchActor.Props(Listeners(""), () => tls));
        ExpectLogged<Warning>("The certificate CN=n1 expires at");
        Advance(TimeSpan.FromDays(1));
        if (daysLeft > 1) ExpectLogged<Warning>("The certificate CN=n1 expires at");
        else ExpectLogged<Error>("The certificate CN=n1 expired at");
    }

    [Fact]
    public void An_issuer_that_expires_before_the_certificate_is_logged()
    {
        var now = Sys.Scheduler.Now;
        using var issuerKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=issuer", issuerKey, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var issuer = request.CreateSelfSigned(now, now.AddDays(3));
        using var own = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256)
            .Create(issuer.SubjectName, X509SignatureGenerator.CreateForECDsa(issuerKey), now, now.AddYears(1), [1]);
        var tls = new TlsSettings(own, [], [issuer], AsksClients: false);

        Sys.ActorOf(SecurityWatchActor.Props(Listeners(""), () => tls));

        ExpectLogged<Warning>("The certificate CN=issuer expires at");
    }

    private void Advance(TimeSpan time) => ((TestScheduler)Sys.Scheduler).Advance(time);

    private void ExpectLogged<T>(string text) where T : LogEvent =>
        FishForMessage<T>(logged => logged.ToString().Contains(text, StringComparison.Ordinal), TimeSpan.FromSeconds(30));

    private static ListenerSettings Listeners(string settings) =>
        TestListeners.Read(ConfigurationFactory.ParseString(settings).WithFallback(ConfigurationFiles.Reference));

    /// <summary>Uses the scheduler's time.</summary>
    private TlsSettings Tls(int daysLeft)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var now = Sys.Scheduler.Now;
        var certificate = new CertificateRequest("CN=n1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(now, now.AddDays(daysLeft).AddHours(-1));
        return new TlsSettings(certificate, [], [], AsksClients: false);
    }
}
