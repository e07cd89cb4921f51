using KvStore.Core.Accounts;

namespace KvStore.Core.Tests.Accounts;

/// <summary>Tests the changes of the accounts, and the stored forms of their secrets.</summary>
public sealed class AccountCatalogueSpec
{
    private static readonly Account App = new("app", Rights.Of(Role.Write)) { Passwords = [Hash(1)] };
    private static readonly Account Root = new("root", Rights.All) { Passwords = [Hash(2)] };
    private static readonly AccountChange DisableDefault = new AccountChange.Alter(
        "default", one => one with { IsEnabled = false });

    private AccountCatalogue _catalogue = AccountCatalogue.Empty;

    [Fact]
    public void The_default_account_has_all_rights_and_is_stored_only_while_it_differs()
    {
        Assert.Equal(Rights.All, Assert.Single(_catalogue.All).Rights);
        Done(new AccountChange.Alter("default", account => account with { Passwords = [Hash(1)] }));
        Assert.False(_catalogue.IsEmpty);
        Done(new AccountChange.Alter("default", account => account with { Passwords = [] }) { AllowsAnonymous = true });
        Assert.True(_catalogue.IsEmpty);
        Refused(new AccountChange.Drop(["default"]), "cannot be dropped");
        Refused(new AccountChange.Create(Account.Default), "exists already");
    }

    [Fact]
    public void No_change_can_lock_out_the_last_admin()
    {
        Refused(DisableDefault, "No admin could log in");
        Refused(new AccountChange.Alter("default", same => same) { AllowsAnonymous = false }, "No admin could log in");
        Done(new AccountChange.Create(Root));
        Done(DisableDefault);
        Refused(new AccountChange.Drop(["root"]), "No admin could log in");
        Func<Account, Account>[] edits =
        [
            root => root with { IsEnabled = false }, root => root with { Passwords = [] },
            root => root with { Rights = Rights.Of(Role.Write) },
        ];
        foreach (var edit in edits) Refused(new AccountChange.Alter("root", edit), "No admin could log in");
    }

    [Fact]
    public void An_invalid_account_is_refused_with_the_rule_that_it_breaks()
    {
        var keys = new PatternSet(Enumerable.Range(0, Account.MaxPatterns + 1).Select(number => $"{number}"));
        (Account Account, string Rule)[] invalid =
        [
            (App with { Name = "a:b" }, "An account name"), (App with { Name = "" }, "An account name"),
            (App with { Passwords = [Hash(1), Hash(2), Hash(3)] }, "at most 2 passwords"),
            (App with { Rights = App.Rights with { Keys = keys } }, "at most 64 patterns"),
            (App with { Rights = App.Rights with { Keys = new PatternSet(["a\nb"]) } }, "no control characters"),
            (App with { Rights = App.Rights with { Keys = new PatternSet(["\ud800"]) } }, "no control characters"),
            (App with { Rights = Rights.All with { Keys = PatternSet.None } }, "patterns cannot limit it"),
        ];
        foreach (var (account, rule) in invalid) Refused(new AccountChange.Create(account), rule);
    }

    [Fact]
    public void A_certificate_name_belongs_to_one_account()
    {
        Done(new AccountChange.Create(App with { CertificateNames = ["shop"] }));
        Refused(new AccountChange.Create(Root with { CertificateNames = ["shop"] }), "belongs to an account already");
        Assert.Equal("app", _catalogue.FindByCertificateName("shop")!.Name);
    }

    [Fact]
    public void A_restore_replaces_accounts_of_the_same_name_and_keeps_the_others_and_their_revocations()
    {
        var first = CertificateId.Of("CN=ca", "00:0a");
        var second = CertificateId.Of("CN=ca", "B");
        Done(new AccountChange.Create(App));
        Done(new AccountChange.Create(Root));
        Done(new AccountChange.Revoke(new RevokedCertificate(first, "", 0)));
        var saved = App with { Rights = Rights.Of(Role.Read) };
        Done(new AccountChange.Restore(new AccountCatalogue([saved], [new RevokedCertificate(second, "", 0)])));
        Assert.Equal<Account>([saved, Root], _catalogue.Accounts);
        Assert.True(_catalogue.IsRevoked(CertificateId.Of("CN=ca", "A")) && _catalogue.IsRevoked(second));
    }

    [Theory]
    [InlineData("O = \"Acme, Inc.\", ST = Utah, CN = Issuing A", true)]
    [InlineData(@"issuer=CN=Issuing A,ST=Utah,O=Acme\, Inc.", true)]
    [InlineData("/O=Acme, Inc./ST=Utah/CN=Issuing A", true)]
    [InlineData("O = \"Acme, Inc.\", ST = Utah, CN = Issuing B", false)]
    [InlineData("CN=Issuing A", false)]
    public void A_revocation_applies_however_a_tool_spells_the_issuer(string typed, bool applies)
    {
        var certificate = CertificateId.Of("CN=Issuing A, S=Utah, O=\"Acme, Inc.\"", "0A");

        Done(new AccountChange.Revoke(new RevokedCertificate(CertificateId.Of(typed, "a"), "", 0)));

        Assert.Equal(applies, _catalogue.IsRevoked(certificate));
        Done(new AccountChange.Unrevoke(applies ? certificate : CertificateId.Of(typed, "a")));
        Assert.Empty(_catalogue.Revoked);
    }

    [Fact]
    public void A_restore_does_not_open_a_disabled_default()
    {
        Done(new AccountChange.Create(Root));
        Done(DisableDefault);
        Done(new AccountChange.Restore(new AccountCatalogue([Account.Default with { Rights = App.Rights }], [])));
        Assert.Null(new Credential.Anonymous().RightsIn(_catalogue, DefaultAccountMode.Auto));
        Assert.Equal(Rights.All, new Credential.Anonymous().RightsIn(_catalogue, DefaultAccountMode.On));
    }

    [Fact]
    public void A_removed_certificate_name_is_remembered_until_an_account_has_it_again()
    {
        Done(new AccountChange.Create(App with { CertificateNames = ["shop", "till"] }));
        Done(new AccountChange.Drop(["app"]));
        Done(new AccountChange.Create(Root with { CertificateNames = ["shop"] }));
        Assert.Equal(AnonymousLimits.None with { CertificateNames = ["till"] }, _catalogue.Limits);
    }

    [Fact]
    public void The_number_of_accounts_and_their_size_are_limited()
    {
        _catalogue = new(Enumerable.Range(0, AccountCatalogue.MaxAccounts).Select(n => App with { Name = $"a{n}" }), []);
        Refused(new AccountChange.Create(App), "at most 1024 accounts");
        var large = new PatternSet(Enumerable.Range(0, Account.MaxPatterns).Select(n => $"{n}".PadLeft(Account.MaxPatternBytes)));
        var wide = App with { Rights = App.Rights with { Keys = large } };
        _catalogue = new(Enumerable.Range(0, 15).Select(n => wide with { Name = $"a{n}" }), []);
        Refused(new AccountChange.Create(wide), "at most 256 KiB");
    }

    [Fact]
    public void A_password_is_hashed_with_PBKDF2_as_in_the_test_vector_of_RFC_7914()
    {
        var hash = PasswordHash.Of("passwd"u8, "salt"u8.ToArray(), createdAt: 0, iterations: 1);
        Assert.Equal(
            "55ac046e56e3089fec1691c22544b605f94185216dde0465e68b9d57c20dacbc", Convert.ToHexStringLower(hash.Hash.Span));
        Assert.True(hash.Matches("passwd"u8));
        Assert.False(hash.Matches("passwe"u8));
    }

    [Fact]
    public void An_access_keys_secret_opens_only_under_its_id_and_the_clusters_secret()
    {
        var key = AccessKey.Of("KEY", "the secret", "cluster secret", new byte[AccessKey.NonceBytes], createdAt: 0);
        Assert.Equal(-1, key.EncryptedSecret.Span.IndexOf("secret"u8));
        Assert.Equal("the secret", key.Decrypt("cluster secret"));
        Assert.Null(key.Decrypt("another secret"));
        Assert.Null(key.Decrypt(""));
        Assert.Null((key with { Id = "OTHER" }).Decrypt("cluster secret"));
    }

    private static PasswordHash Hash(byte number) =>
        PasswordHash.Of([number], Enumerable.Repeat(number, PasswordHash.SaltBytes).ToArray(), createdAt: 0, iterations: 1);

    private void Done(AccountChange change) => Assert.Null(_catalogue.Apply(change, out _catalogue));

    private void Refused(AccountChange change, string reason)
    {
        Assert.Contains(reason, _catalogue.Apply(change, out var next)?.Message, StringComparison.Ordinal);
        Assert.Same(_catalogue, next);
    }
}
