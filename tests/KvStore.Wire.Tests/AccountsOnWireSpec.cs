using KvStore.Core.Accounts;
using KvStore.Core.Placement;

namespace KvStore.Wire.Tests;

/// <summary>Tests the encoding of the accounts in a ring.</summary>
public sealed class AccountsOnWireSpec
{
    private static readonly AccountCatalogue Accounts = new(
        [
            new Account("app", new Rights(Role.Write, new PatternSet(["b"]), PatternSet.All, PatternSet.None))
            {
                Passwords = [new PasswordHash(2, Bytes(0x11, PasswordHash.SaltBytes), Bytes(0x22, PasswordHash.HashBytes), 3)],
                CertificateNames = ["c"],
                AccessKeys = [new AccessKey("K", Bytes(0x33, 2), 4)],
            },
        ],
        [new RevokedCertificate(new CertificateId("I", "A"), "S", 5)]);

    private static readonly Ring WithAccounts = WireSamples.Changing().Next(accounts: Accounts);

    [Fact]
    public void The_stored_form_is_as_documented() => Assert.Equal(
        $"014C03617070010201016201012A00010210{new string('1', 32)}20{new string('2', 64)}0301016301014B02333304"
            + "010701490141015305",
        Convert.ToHexString(WireCodec.EncodeAccounts(Accounts)));

    [Fact]
    public void A_ring_keeps_its_accounts_on_disk_and_through_a_move()
    {
        Assert.True(WireCodec.DecodeRing(WireCodec.EncodeRing(WithAccounts)).IsSameAs(WithAccounts));
        Assert.False(WithAccounts.Next().IsSameAs(WithAccounts.Next(accounts: AccountCatalogue.Empty)));
        Assert.Same(Accounts, RingSteps.Advance(WithAccounts, new Dictionary<Core.Identity.PartitionId, MovePhase>()).Accounts);
    }

    [Fact]
    public void Rules_digests_and_nopass_keep_their_stored_form()
    {
        var plain = Accounts.Accounts[0];
        Account[] extended =
        [
            plain with { Rights = StoredRules.Read(plain.Rights, "+@all -del ( ~a %R~b %W~c &d +del ) ( +get )".Split(' '))! },
            plain with { Passwords = [plain.Passwords[0] with { IsOfDigest = true }] },
            plain with { Passwords = [], AcceptsAnyPassword = true },
        ];
        foreach (var account in extended)
        {
            var change = new AccountChange.Alter(account.Name, _ => account);
            Assert.Null(RingSteps.ChangeAccounts(WithAccounts, change, out var ring));
            var bytes = WireCodec.EncodeAccounts(ring!.Accounts);
            Assert.Equal(account, WireCodec.DecodeAccounts(bytes).Find(account.Name));
            Assert.Contains("0361707000", Convert.ToHexString(bytes), StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_client_never_receives_them()
    {
        var received = WireCodec.DecodeNumbered(WireCodec.EncodeNumbered(new ClientProtocol.RingReply(WithAccounts)));
        Assert.True(Assert.IsType<ClientProtocol.RingReply>(received).Ring.Accounts.IsEmpty);
        Assert.True(WireCodec.DecodeRing(WireCodec.EncodeClientRing(WithAccounts)).Accounts.IsEmpty);
    }

    [Fact]
    public void Bytes_that_are_cut_short_are_refused()
    {
        var bytes = WireCodec.EncodeAccounts(Accounts);
        for (var length = 0; length < bytes.Length; length++)
            Assert.Throws<WireFormatException>(() => WireCodec.DecodeAccounts(bytes.AsMemory(0, length)));
    }

    private static byte[] Bytes(byte value, int count) => [.. Enumerable.Repeat(value, count)];
}
